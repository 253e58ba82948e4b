// Transactions by dynamodb-onetable and dynamodb-toolbox, as their manuals show them. Usage: node transact.mjs ENDPOINT
import assert from 'node:assert/strict'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Table as OneTable } from 'dynamodb-onetable'
import { Dynamo } from 'dynamodb-onetable/Dynamo'
import { Entity, Table } from 'dynamodb-toolbox'
import { item, number, string } from 'dynamodb-toolbox/schema'
import { ConditionCheck } from 'dynamodb-toolbox/entity/actions/transactCheck'
import { DeleteTransaction } from 'dynamodb-toolbox/entity/actions/transactDelete'
import { GetTransaction, execute as read } from 'dynamodb-toolbox/entity/actions/transactGet'
import { PutTransaction } from 'dynamodb-toolbox/entity/actions/transactPut'
import { UpdateTransaction } from 'dynamodb-toolbox/entity/actions/transactUpdate'
import { $add } from 'dynamodb-toolbox/entity/actions/update'
import { execute as write } from 'dynamodb-toolbox/entity/actions/transactWrite'

const client = new DynamoDBClient({ endpoint: process.argv[2], region: 'us-east-1' })

// onetable: create an account and its first user atomically
const table = new OneTable({ client: new Dynamo({ client }), name: 'one-accounts', partial: false, schema: { version: '0.0.1', format: 'onetable:1.1.0',
  indexes: { primary: { hash: 'pk', sort: 'sk' } }, models: {
    Account: { pk: { type: String, value: 'account:${name}' }, sk: { type: String, value: 'account:' }, name: { type: String, required: true }, users: { type: Number, default: 0 } },
    User: { pk: { type: String, value: 'account:${account}' }, sk: { type: String, value: 'user:${email}' }, account: { type: String, required: true },
      email: { type: String, required: true, unique: true } } } } })
await table.createTable()
while ((await table.describeTable()).Table.TableStatus !== 'ACTIVE') await new Promise(r => setTimeout(r, 100))
const Account = table.getModel('Account')
const User = table.getModel('User')
const transaction = {}
await Account.create({ name: 'acme' }, { transaction })
await Account.create({ name: 'other' }, { transaction })
await table.transact('write', transaction)
assert.equal((await Account.get({ name: 'acme' }, { consistent: true })).users, 0)
await User.create({ account: 'acme', email: 'ann@example.com' }) // unique attributes are transactions too
await assert.rejects(User.create({ account: 'other', email: 'ann@example.com' }), /unique/i)
const again = {}
await Account.create({ name: 'third' }, { transaction: again })
await Account.create({ name: 'acme' }, { transaction: again })
await assert.rejects(table.transact('write', again))
assert.equal(await Account.get({ name: 'third' }, { consistent: true }), undefined)
const changes = {}
await Account.update({ name: 'acme' }, { add: { users: 1 }, transaction: changes })
await Account.remove({ name: 'other' }, { transaction: changes })
await table.transact('write', changes)
const reads = {}
await Account.get({ name: 'acme' }, { transaction: reads })
await Account.get({ name: 'other' }, { transaction: reads })
const found = table.groupByType(await table.transact('get', reads, { parse: true, hidden: true }))
assert.deepEqual(found.Account.map(a => [a.name, a.users]), [['acme', 1]])
await table.deleteTable('DeleteTableForever')

// toolbox: transfer amounts between counters in one table
const { CreateTableCommand, DeleteTableCommand, waitUntilTableExists } = await import('@aws-sdk/client-dynamodb')
await client.send(new CreateTableCommand({ TableName: 'toolbox', BillingMode: 'PAY_PER_REQUEST', AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }] }))
await waitUntilTableExists({ client, maxWaitTime: 30, minDelay: 1 }, { TableName: 'toolbox' })
const Counter = new Entity({ name: 'counter', timestamps: false, schema: item({ pk: string().key(), count: number() }),
  table: new Table({ name: 'toolbox', partitionKey: { name: 'pk', type: 'string' }, documentClient: DynamoDBDocumentClient.from(client) }) })
await write(Counter.build(PutTransaction).item({ pk: 'a', count: 5 }), Counter.build(PutTransaction).item({ pk: 'b', count: 1 }))
await write(Counter.build(UpdateTransaction).item({ pk: 'a', count: $add(2) }), Counter.build(DeleteTransaction).key({ pk: 'b' }),
  Counter.build(ConditionCheck).key({ pk: 'c' }).condition({ attr: 'pk', exists: false }))
const { Responses: [a, b] } = await read(Counter.build(GetTransaction).key({ pk: 'a' }), Counter.build(GetTransaction).key({ pk: 'b' }))
assert.deepEqual([a.Item.count, b.Item], [7, undefined])
await assert.rejects(write(Counter.build(UpdateTransaction).item({ pk: 'a', count: $add(1) }), Counter.build(ConditionCheck).key({ pk: 'b' }).condition({ attr: 'pk', exists: true })),
  e => e.name === 'TransactionCanceledException' && e.CancellationReasons[1].Code === 'ConditionalCheckFailed')
await client.send(new DeleteTableCommand({ TableName: 'toolbox' }))
console.log('all good')
