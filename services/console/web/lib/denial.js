// Hands a denied request to the page that explains it. The request may contain items, so it stays out of the URL.

/** @type {import("./api.js").ApiError | null} */
let pending = null;

/** @param {import("./api.js").ApiError} error */
export function offerDenial(error) {
  pending = error;
}

/** Return the offered denial once. Only DynamoDB and Streams requests have an operation and a body. */
export function takeDenial() {
  if (!pending) return null;
  const { message, request } = pending;
  const [, action, resource] = /to perform: (\S+) on resource: (\S+)/.exec(message) ?? [];
  pending = null;
  return { message, action, resource, operation: request?.operation, body: request && JSON.stringify(request.body) };
}
