import { download } from '$lib/bytes';
import { session } from '$lib/session.svelte';
import { SynapError } from 'synap-client';
import type { Query } from '../search/query';

/**
 * Saves an export. A link cannot send the token, so the answer streams into a Blob.
 * The browser keeps that outside the page, unless a script reads the parts to count them.
 * An answer that breaks gives no file.
 *
 * @param route below /api/v1/projects
 */
export async function save(route: string, query: Query, signal: AbortSignal) {
  const url = new URL(`api/v1/projects${route}`, location.href);
  for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, `${value}`);
  const response = await fetch(url, {
    signal,
    headers: session.token ? { Authorization: `Bearer ${session.token}` } : {},
  });
  const { ok, status, headers } = response;
  if (!ok) {
    const { code = 'HTTP_ERROR', detail = `The server returned HTTP ${status}.` }: Record<string, string> = headers
      .get('Content-Type')
      ?.includes('json')
      ? await response.json()
      : {};
    throw new SynapError(code, detail, { status });
  }
  const file = await response.blob().catch((cause: unknown) => {
    const reasons = 'the connection was lost, records have expired meanwhile, or the browser has no room';
    throw new Error(`The export failed, so no file was saved: ${reasons}.`, { cause });
  });
  const [, plain = 'export', encoded] =
    /filename="(.*?)"(?:; filename\*=UTF-8''(.*))?/.exec(headers.get('Content-Disposition') ?? '') ?? [];
  const name = encoded ? decodeURIComponent(encoded) : plain;
  // With this type the browser cannot show the report as a page of the console's origin.
  download(new Blob([file], { type: 'application/octet-stream' }), name);
  return { name, missing: Number(headers.get('X-Records-Missing')) };
}
