// A web page that uses the AWS SDK for JavaScript v2. The SDK verifies each response checksum that it can read; large responses are compressed.
// Usage: node page.mjs ENDPOINT
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import puppeteer from 'puppeteer-core'

const endpoint = process.argv[2]
const browser = await puppeteer.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', headless: true,
  args: ['--no-sandbox', '--disable-dev-shm-usage', '--disable-gpu'] })
const page = await browser.newPage()
await page.addScriptTag({ path: createRequire(import.meta.url).resolve('aws-sdk/dist/aws-sdk.min.js') })
const got = await page.evaluate(async (endpoint, accessKeyId, secretAccessKey, region) => {
  const db = new AWS.DynamoDB({ endpoint, region, accessKeyId, secretAccessKey, maxRetries: 0 })
  const TableName = 'page'
  await db.createTable({ TableName, BillingMode: 'PAY_PER_REQUEST', KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }] }).promise()
  await db.waitFor('tableExists', { TableName, $waiter: { delay: 1 } }).promise()
  await db.putItem({ TableName, Item: { pk: { S: 'a' }, text: { S: 'long '.repeat(20000) } } }).promise()
  return (await db.getItem({ TableName, Key: { pk: { S: 'a' } }, ConsistentRead: true }).promise()).Item.text.S.length
}, endpoint, process.env.AWS_ACCESS_KEY_ID, process.env.AWS_SECRET_ACCESS_KEY, process.env.AWS_REGION)
await browser.close()
assert.equal(got, 100000)
console.log('all good')
