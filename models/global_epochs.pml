/* The items of a global table across changes of its epoch.
 *
 * Region 0 serves, and region 1 joins. Each has two groups with one key each. Any group may lose its unarchived entries,
 * region 1 may be restored to an early state, and other members may start an epoch at any time. Groups are fenced, purged,
 * filled and activated one at a time.
 *
 * Abstractions: the configuration is one shared variable, which global_members.pml justifies. There is one clock. An item's
 * value is the time of its write, and a row is sent and acknowledged in one step. There are no deletions, splits or merges.
 *
 * Properties: what one serving region holds at or below any floor, the other has too, or has something newer; and once the
 * links have nothing left to send, the regions are equal. See README.md for MUTANT.
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define REGION(g) ((g) / 2)
#define SISTER(g) ((g) ^ 1) /* the region's other group */
#define TWIN(g)   ((g) ^ 2) /* the other region's group with the same key */

mtype = { FENCED, FILLING, SERVING };

/* For each group. An item has a version row while its time is above the floor. */
byte item[4], archived[4], floor_of[4], watermark[4];
mtype phase[4];
bit current[4]; /* it has the current epoch */
bit suspect[4], filled[4];
/* For each region. */
byte report[2];
bit serves[2], in_epoch[2];

byte now = 1, cut, highest_floor = 1, faults;

#define ALL_FENCED  (current[0] && current[1] && current[2] && current[3])
#define ACCEPTS(g)  (current[g] && phase[g] != FENCED && current[SISTER(g)] && phase[SISTER(g)] != FENCED)
#define LINKED(g)   (ACCEPTS(g) && ACCEPTS(TWIN(g)))
#define RECEIVED(g) (in_epoch[1 - REGION(g)] -> MIN(watermark[TWIN(g)], watermark[TWIN(SISTER(g))]) : 0)
#define SOUND(g)    (in_epoch[REGION(g)] && !suspect[g] && !suspect[SISTER(g)])
#define DRAINED(g)  (SOUND(g) && watermark[g] == now)

inline start_epoch() {
    for (k : 0 .. 3) {
        current[k] = 0;
        watermark[k] = 0;
        filled[k] = 0;
        report[REGION(k)] = (MUTANT == 94 -> report[REGION(k)] : 0);
        in_epoch[REGION(k)] = 1
    }
    k = 0;
    cut = 0
}

proctype group(byte g) {
    byte r = REGION(g);
    do
    :: d_step { /* WRITE */ serves[r] && now <= WRITES -> now++; item[g] = now }
    :: d_step { /* FENCE */ in_epoch[r] && !current[g] ->
        current[g] = 1;
        suspect[g] = 0;
        phase[g] = (serves[r] || (MUTANT == 95 && phase[g] == SERVING) -> SERVING : FENCED);
        archived[g] = item[g];
        cut = MAX(cut, floor_of[g]) }
    :: d_step { /* PURGE */ in_epoch[r] && ALL_FENCED && phase[g] == FENCED ->
        floor_of[g] = MAX(floor_of[g], cut);
        item[g] = (item[g] > cut -> item[g] : 0);
        phase[g] = FILLING }
    :: d_step { /* SEND */ LINKED(g) ->
        if
        :: item[g] > floor_of[g] && item[g] > floor_of[TWIN(g)] && (item[g] > watermark[g] || suspect[g]) ->
            item[TWIN(g)] = MAX(item[TWIN(g)], item[g])
        :: else
        fi;
        watermark[g] = (suspect[g] -> watermark[g] : now) }
    :: d_step { /* FILL */ !serves[r] && LINKED(g) && !suspect[TWIN(g)] && !filled[g] ->
        if
        :: item[TWIN(g)] > MAX(cut, floor_of[TWIN(g)]) -> item[g] = MAX(item[g], item[TWIN(g)])
        :: phase[g] == FILLING && item[g] <= floor_of[g] -> item[g] = item[TWIN(g)]
        :: else
        fi;
        filled[g] = 1 }
    :: d_step { /* SERVE */ !serves[r] && SOUND(g) && filled[g] && filled[SISTER(g)] && RECEIVED(g) > 0 ->
        phase[g] = SERVING;
        archived[g] = item[g];
        serves[r] = (phase[SISTER(g)] == SERVING) }
    :: d_step { /* REPORT */ serves[r] && ALL_FENCED && RECEIVED(g) > report[r] &&
                (SOUND(g) || MUTANT == 93 || (MUTANT == 94 && !in_epoch[r])) ->
        report[r] = RECEIVED(g);
        if
        :: MUTANT != 96 -> archived[g] = item[g]; archived[SISTER(g)] = item[SISTER(g)]
        :: else
        fi }
    :: d_step { /* RAISE */ serves[r] && ALL_FENCED && in_epoch[0] && in_epoch[1] ->
        floor_of[g] = MAX(floor_of[g], MIN(report[0], report[1]));
        highest_floor = MAX(highest_floor, floor_of[g]) }
    :: d_step { /* LOSE */ faults < FAULTS -> faults++; item[g] = archived[g]; suspect[g] = 1 }
    :: d_step { /* NOTICE */ current[g] && suspect[g] -> in_epoch[r] = 0 }
    :: d_step { serves[0] && serves[1] ->
        assert(item[g] > highest_floor || item[TWIN(g)] >= item[g]);
        assert(!(DRAINED(g) && DRAINED(TWIN(g))) || item[g] == item[TWIN(g)]) }
    od
}

init {
    byte k;
    atomic {
        for (k : 0 .. 3) {
            item[k] = (k < 2);
            archived[k] = item[k];
            floor_of[k] = 1;
            phase[k] = (k < 2 -> SERVING : FENCED);
            run group(k)
        }
        serves[0] = 1;
        start_epoch()
    }
    do
    :: d_step { !in_epoch[0] || !in_epoch[1] -> start_epoch() }
    :: d_step { faults < FAULTS -> faults++; start_epoch() }
    :: d_step { /* RESTORE */ faults < FAULTS && serves[1] ->
        faults++;
        for (k : 2 .. 3) {
            item[k] = 1;
            archived[k] = item[k];
            floor_of[k] = 1;
            current[k] = 0
        }
        k = 0;
        serves[1] = 0;
        in_epoch[1] = 0 }
    od
}
