// Passes files to the console's conversions, and to the user.

export const MEGABYTE = 1024 * 1024;
export const FILE_MEGABYTES_MAX = 64;
const UPLOAD_MEGABYTES_MAX = 10;
const URL_LIFETIME_MS = 60_000;

/** Return base64, compressed if it would not fit into a request otherwise. @param {Blob} file @returns {Promise<string>} */
export async function encodeFile(file) {
  const fits = (/** @type {Blob} */ blob) => blob.size <= UPLOAD_MEGABYTES_MAX * MEGABYTE;
  const compress = !fits(file) && file.size <= FILE_MEGABYTES_MAX * MEGABYTE;
  const upload = compress ? await new Response(file.stream().pipeThrough(new CompressionStream("gzip"))).blob() : file;
  if (!fits(upload)) {
    throw new Error(`The console handles up to ${FILE_MEGABYTES_MAX} MB, or ${UPLOAD_MEGABYTES_MAX} MB compressed. Use tercet import or tercet export.`);
  }
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => reject(new Error("The file could not be read. If it has changed, choose it again."));
    reader.readAsDataURL(upload);
  });
}

/** @param {string} name @param {string[]} parts */
export function saveFile(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_LIFETIME_MS);
}
