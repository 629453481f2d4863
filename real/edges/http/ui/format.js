// Formats numbers and byte strings. A byte string has one character per byte, as atob() returns it.

export const count = (integer) => BigInt(integer).toLocaleString("en");

export const rounded = (value) => value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });

function scaled(value, step, units) {
  if (value >= step && units.length > 1) return scaled(value / step, step, units.slice(1));
  return `${value.toLocaleString("en", { maximumFractionDigits: value < 100 ? 1 : 0 })} ${units[0]}`;
}

export const size = (bytes) => scaled(Number(bytes), 1024, ["B", "KiB", "MiB", "GiB", "TiB"]);

export const duration = (nanoseconds) => scaled(nanoseconds / 1000, 1000, ["µs", "ms", "s"]);

/** The two largest units, such as "9 min 58 s". */
export function timeSpan(milliseconds) {
  let rest = Number(milliseconds);
  if (rest < 60e3) return duration(rest * 1e6);
  const parts = [];
  for (const [unit, length] of Object.entries({ d: 86400e3, h: 3600e3, min: 60e3, s: 1e3 })) {
    if (rest >= length) parts.push(`${Math.floor(rest / length)} ${unit}`);
    rest %= length;
  }
  return parts.slice(0, 2).join(" ");
}

export const utf8 = (text) => Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");

const hex = (bytes, prefix) =>
  bytes.replace(/./gs, (byte) => prefix + byte.charCodeAt(0).toString(16).padStart(2, "0"));

export const percentEncoded = (bytes) => bytes.replace(/\W+/g, (run) => hex(run, "%"));

const MULTIBYTE_OR_UNPRINTABLE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;
const INVISIBLE_OR_INVALID = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\ufffd]/u;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Keeps visible UTF-8, doubles backslashes, and writes every other byte as \xNN. */
export function escaped(bytes) {
  return bytes.replaceAll("\\", "\\\\").replace(MULTIBYTE_OR_UNPRINTABLE, (unit) => {
    if (unit.length === 1) return hex(unit, "\\x");
    const character = decoder.decode(new Uint8Array([...unit].map((byte) => byte.charCodeAt(0))));
    return INVISIBLE_OR_INVALID.test(character) ? hex(unit, "\\x") : character;
  });
}

/** The inverse of escaped(). */
export const unescaped = (text) =>
  utf8(text).replace(/\\\\|\\x([0-9a-fA-F]{2})/g, (_, digits) =>
    (digits ? String.fromCharCode(parseInt(digits, 16)) : "\\"));
