/* Agreement on the configurations of a global table, while operators remove members by force.
 *
 * Regions 0 to 2 start as members, and region 3 can be invited. A region's index is its member number. An operator in any
 * region may remove any other, so removals can be mutual and can hit a sequencer that keeps running.
 *
 * Abstractions: a region adopts a status in the step that reads it. The sequencer remembers which members agreed for as
 * long as its own record stays the same, so it may act on arbitrarily old statuses. No record is ever lost.
 *
 * Properties: two regions that listen to each other never have different configurations with one number, and their
 * numbers differ by at most one. See README.md for MUTANT.
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#define N 4
#define BIT(i)        (1 << (i))
#define REMAINING(i)  (members[i] & ~removed[i])
#define LISTENS(i, j) ((REMAINING(i) & BIT(i)) && (REMAINING(i) & BIT(j)))
#define RIVALS(i, j)  (inviter[i] != inviter[j] && MUTANT != 97)
#define SEQUENCER(i)  ((REMAINING(i) & (BIT(i + 1) - 1)) == BIT(i))

byte number[N];  /* of its configuration; 0: it has no replica */
byte nonce[N];
byte members[N];
byte removed[N];
byte agreed[N];  /* the members that have shown the sequencer its own number and removals */
byte issued, forced;
byte inviter[N]; /* who has invited region 3 in its configuration or an earlier one, plus one */

inline take_config(i, j) {
    number[i] = number[j];
    nonce[i] = nonce[j];
    members[i] = members[j];
    inviter[i] = inviter[j];
    agreed[i] = 0
}

inline remove(i, set) {
    agreed[i] = ((set) & ~removed[i] -> 0 : agreed[i]);
    removed[i] = removed[i] | (set)
}

inline adopt(i, j) {
    assert(number[i] != number[j] || nonce[i] == nonce[j]);
    assert(number[j] <= number[i] + 1);
    remove(i, removed[j]);
    if
    :: number[j] > number[i] -> take_config(i, j)
    :: else
    fi;
    if
    :: SEQUENCER(i) && (number[j] == number[i] || MUTANT == 90) && (removed[j] == removed[i] || MUTANT == 91) ->
        agreed[i] = agreed[i] | BIT(j)
    :: else
    fi
}

/* Region i reads the status of region j. In a d_step, the first true guard is chosen. */
inline sync(i, j) {
    d_step {
        i != j && (LISTENS(i, j) || (MUTANT == 92 && (members[i] & BIT(j)))) ->
        if
        :: number[j] == 0 -> take_config(j, i)
        :: j == 3 && RIVALS(i, j) -> agreed[i] = agreed[i] | BIT(j) /* it refuses the invitation */
        :: removed[j] & BIT(j) -> remove(i, BIT(j))
        :: i == 3 && LISTENS(j, i) && RIVALS(i, j) -> remove(i, BIT(i))
        :: LISTENS(j, i) -> adopt(i, j)
        :: (removed[j] & BIT(i)) || number[j] >= number[i] -> remove(i, BIT(i))
        :: else
        fi
    }
}

inline force(i, j) {
    d_step { i != j && forced < REMOVALS && LISTENS(i, j) -> forced++; remove(i, BIT(j)) }
}

inline issue(i, invites) {
    d_step {
        issued < CONFIGS && SEQUENCER(i) && (agreed[i] | BIT(i)) == REMAINING(i) && !(invites && inviter[i]) ->
        issued++;
        number[i]++;
        nonce[i] = issued;
        members[i] = REMAINING(i) | (invites -> BIT(3) : 0);
        inviter[i] = (invites -> i + 1 : inviter[i]);
        agreed[i] = 0
    }
}

proctype region(byte r) {
    do
    :: sync(r, 0) :: sync(r, 1) :: sync(r, 2) :: sync(r, 3)
    :: force(r, 0) :: force(r, 1) :: force(r, 2) :: force(r, 3)
    :: issue(r, 0) :: issue(r, 1)
    od
}

init {
    byte r;
    atomic {
        for (r : 0 .. N - 1) {
            number[r] = (r < 3);
            members[r] = (r < 3 -> 7 : 0);
            run region(r)
        }
    }
}
