<!-- @component Sends a snapshot again, with what the user has changed, and shows how the responses differ. -->
<script lang="ts">
  import { bytesOf, textOf, toBase64 } from '$lib/bytes';
  import { Draft, pairsOf } from '$lib/draft.svelte';
  import { duration, plural } from '$lib/format';
  import { call } from '$lib/rest';
  import { BytesField, Facts, Field, Form, known, Table, type Column } from '$ui';
  import { untrack } from 'svelte';
  import { path } from 'synap-client';
  import { labelsText, namesOf } from '../logs/alerts/text';
  import type { Message as Parts, Snapshot } from './api';
  import Message from './Message.svelte';

  let { snapshot, target }: { snapshot: Snapshot; target: string } = $props();

  const KINDS = { added: 'added', removed: 'removed', type_changed: 'different type', changed: 'different value' };
  const REDACTED = {
    refuse: 'Refuse the replay',
    omit: 'Leave them out',
    send: 'Send the placeholders',
  };
  /** `replay.timeout_millis` ends it first. */
  const TIMEOUT_MS = 130_000;

  type Pair = { recorded?: string | number | null; replayed?: string | number | null };
  type Difference = Pair & { path: string; kind?: string };
  type Comparison = Record<keyof typeof KINDS, Difference[]> &
    Record<'status' | 'content_type', Pair> &
    Record<'same_structure' | 'same_values', boolean> & { compared_as: string; differences_omitted: number };
  type Result = Parts<'response_'> & {
    url: string;
    status: number;
    duration_ms: number;
    omitted: string[];
    comparison: Comparison;
  };

  /** A header that does not fit a line, such as :authority, is left to the server. */
  const recorded = untrack(() =>
    Object.fromEntries(Object.entries(snapshot.headers).filter((pair) => /^[^:\s]+,.*$/.test(String(pair)))),
  );
  const form = $state(
    untrack(() => ({
      target,
      path: snapshot.path,
      query: snapshot.query,
      headers: labelsText(recorded, '\n'),
      body: new Draft(bytesOf(snapshot.body)),
      redacted: 'refuse',
      ignore: '',
    })),
  );
  let result = $state.raw<Result>();

  /** Only changes are sent: the server refuses some headers if they are set, and a body that is cut if it is not. */
  function changes() {
    const typed = pairsOf(form.headers, 'headers');
    const changed = Object.keys({ ...recorded, ...typed }).filter((name) => typed[name] !== recorded[name]?.trim());
    const bytes = form.body.bytes('body');
    const text = textOf(bytes);
    return {
      headers: Object.fromEntries(changed.map((name) => [name, typed[name] ?? null])),
      body: text === snapshot.body ? undefined : (text ?? toBase64(bytes)),
      body_encoding: text === undefined ? 'base64' : undefined,
    };
  }

  async function send() {
    result = undefined;
    const body = { ...form, ...changes(), ignore: namesOf(form.ignore) };
    result = await call<Result>('POST', path`/replay/${snapshot.id}/replay`, { body, timeoutMs: TIMEOUT_MS });
  }

  function differences(comparison: Comparison): Difference[] {
    const heads = [
      { path: 'Status', ...comparison.status },
      { path: 'Media type', ...comparison.content_type },
    ].filter((each) => each.recorded && each.recorded !== each.replayed);
    const kinds = Object.entries(KINDS) as [keyof typeof KINDS, string][];
    return [...heads, ...kinds.flatMap(([list, kind]) => comparison[list].map((each) => ({ ...each, kind })))];
  }

  function verdict({ same_structure, same_values, compared_as, status }: Comparison): [tone: string, text: string] {
    const isUnknown = compared_as === 'truncated' && status.recorded === status.replayed;
    if (!same_structure && !isUnknown) return ['bad', 'The structure differs.'];
    if (/binary|truncated/.test(compared_as))
      return ['warn', `The status is the same. A body is ${compared_as}, so the bodies are not compared.`];
    return same_values
      ? ['good', 'Structure and values are the same.']
      : ['warn', 'The structure is the same, but values differ.'];
  }

  const columns: Column<Difference>[] = [
    { title: 'Location', text: (row) => row.path || 'Body' },
    { title: 'Difference', text: ({ kind = KINDS.changed }) => kind, width: 8 },
    { title: 'Recorded', text: (row) => String(row.recorded ?? '–'), mono: true },
    { title: 'Replayed', text: (row) => String(row.replayed ?? '–'), mono: true },
  ];
</script>

<section class="card stack" aria-label="Replay">
  <h2>Replay</h2>
  <Form submit="Send the request" run={send}>
    <div class="columns">
      <Field
        name="target"
        label="Target"
        required
        placeholder="https://staging.example.com"
        hint="The setting replay.allowed_hosts must list its host."
        bind:value={form.target}
      />
      <Field name="path" label="Path" required bind:value={form.path} />
      <Field name="query" label="Query" bind:value={form.query} />
      <Field name="ignore" label="Ignored fields" placeholder="/meta /items/*/updated_at" bind:value={form.ignore} />
      <Field name="headers" label="Headers" type="lines" bind:value={form.headers} />
      <BytesField name="body" label="Body" bind:draft={form.body} />
      <Field name="redacted" label="Redacted values" options={REDACTED} bind:value={form.redacted} />
    </div>
    <p class="warn">A replay has the effects of the original request.</p>
  </Form>
</section>
{#if result}
  {const { comparison } = $derived(result)}
  {const [tone, text] = $derived(verdict(comparison))}
  {const rows = $derived(differences(comparison))}
  <section class="card stack" aria-label="Comparison" tabindex="-1" {@attach (card) => card.focus()}>
    <h2>Comparison</h2>
    <p class="banner {tone}">{text}</p>
    <Facts
      facts={known({
        'Sent to': result.url,
        Status: `${result.status} after ${duration(result.duration_ms)}`,
        Omitted: result.omitted.join(', '),
      })}
    />
    {#if rows.length > 0}<Table label="Differences" {rows} {columns} key={(row) => row} lines={10} empty="" />{/if}
    {#if comparison.differences_omitted}<p class="muted">
        The list leaves out {plural(comparison.differences_omitted, 'difference')}.
      </p>{/if}
  </section>
  <Message title="Response of the replay" of={result} prefix="response_" />
{/if}
