/** Suggestions. The server takes any charset name of Java, and the preview those that the browser knows. */
export const ENCODINGS = ['UTF-8', 'windows-1252', 'windows-1251', 'Shift_JIS', 'GB18030', 'UTF-16LE', 'UTF-16BE'];

const MARKS = { 'utf-8': [0xef, 0xbb, 0xbf], 'utf-16le': [0xff, 0xfe], 'utf-16be': [0xfe, 0xff] };

/**
 * The decoder for a text that starts with these bytes. As on the server, a byte order mark overrides the name, and
 * UTF-16 applies only through a mark.
 *
 * @throws RangeError if the browser does not know the encoding
 */
export function decoderOf(start: Uint8Array, name = ''): TextDecoder {
  const marked = Object.entries(MARKS).find(([, mark]) => mark.every((byte, at) => start[at] === byte));
  return new TextDecoder(marked?.[0] ?? (/^(utf-?16)?$/i.test(name) ? 'utf-8' : name));
}
