"""The bank workload: transactions move money between accounts in two tables of several partitions.

Money stays within a branch. A branch has as many accounts as fit in one transaction, so that all of them can be read atomically. History records have
the table "bank" and the branch as their key. An account is recorded as [money, moves], where `moves` counts the writes to the account so that reads
can be ordered.

  kind        argument               result if ok
  transfer    [from, to, amount]     null
  touch       account                null; a plain update that adds one move
  statement   null                   every account
  account     account                that account, from a strongly consistent read
"""
TABLES, BRANCHES, ACCOUNTS = ("bank-0", "bank-1"), ("north", "south"), 100


def where(branch, account):
    return {"TableName": TABLES[account % 2], "Key": {"pk": {"S": f"{branch}-{account}"}}}


def state_of(item):
    return [int(item.get(name, {"N": "0"})["N"]) for name in ("money", "moves")] if item else [0, 0]


class Bank:
    def __init__(self, client, me, table, slots, random):
        self.client, self.random = client, random

    def step(self, seconds):
        dice, account = self.random.random(), self.random.randrange(ACCOUNTS)
        branch = self.random.choice(BRANCHES)
        if dice < 0.55:
            return (branch, "transfer", *self.transfer(branch, account, self.random.randrange(ACCOUNTS - 1), self.random.randrange(1, 100)))
        if dice < 0.65:
            update = {"UpdateExpression": "ADD moves :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
            return (branch, "touch", account, *self.client.call("UpdateItem", {**where(branch, account), **update}), None)
        if dice < 0.85:
            outcome, a = self.client.call("TransactGetItems", {"TransactItems": [{"Get": where(branch, i)} for i in range(ACCOUNTS)]})
            return branch, "statement", None, outcome, a, ([state_of(r.get("Item")) for r in a["Responses"]] if outcome == "ok" else None)
        outcome, a = self.client.call("GetItem", {**where(branch, account), "ConsistentRead": True})
        return branch, "account", account, outcome, a, (state_of(a.get("Item")) if outcome == "ok" else None)

    def transfer(self, branch, giver, taker, amount):
        taker += taker >= giver
        actions = [{"Update": {**where(branch, account), "UpdateExpression": "ADD money :m, moves :one",
                               "ExpressionAttributeValues": {":m": {"N": str(money)}, ":one": {"N": "1"}}}}
                   for account, money in ((giver, -amount), (taker, amount))]
        return [giver, taker, amount], *self.client.call("TransactWriteItems", {"TransactItems": actions}), None
