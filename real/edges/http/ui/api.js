// GET requests to the node that served the page.

import { percentEncoded, utf8 } from "./format.js";

export class RequestError extends Error {
  /** `status` is 0 if there was no response. */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export const authorizationOf = (user, secret) =>
  user ? `Basic ${btoa(utf8(`${user}:${secret}`))}` : `Bearer ${utf8(secret.trim())}`;

/** The values of `query` are byte strings; empty ones are omitted. */
export async function get(path, { query = {}, authorization = "", timeoutMs = 15000, asText = false }) {
  const parameters = Object.entries(query)
    .filter(([, value]) => value)
    .map(([name, value]) => `${name}=${percentEncoded(value)}`);
  const url = new URL(path, location.origin);
  url.search = parameters.join("&");
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), timeoutMs);
  let response, text;
  try {
    response = await fetch(url, { headers: authorization ? { authorization } : {}, signal: timeout.signal });
    text = await response.text();
  } catch {
    throw new RequestError(0, `${location.host} does not respond.`);
  } finally {
    clearTimeout(timer);
  }
  if (asText && response.ok) return text;
  if (!response.headers.get("content-type")?.startsWith("application/json"))
    throw new RequestError(response.status, `HTTP ${response.status}: ${text.slice(0, 200)}`);
  const body = JSON.parse(text);
  if (!response.ok) throw new RequestError(response.status, `${body.code}: ${body.detail}`);
  return body;
}
