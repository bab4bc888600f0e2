<!-- @component Publishes a message, or an edited copy of one. -->
<script lang="ts">
  import { bytesOf, toBase64 } from '$lib/bytes';
  import { Draft, pairsOf } from '$lib/draft.svelte';
  import { Action, BytesField, Field } from '$ui';
  import { ask, titleOf, type Message } from './api';
  import { MILLIS_MAX } from './Setting.svelte';

  let { queue, original, onchange }: { queue: string; original?: Message; onchange: () => Promise<void> } = $props();

  let draft = $state.raw(new Draft());
  let open = $state(false);
  let headers = $state('');
  let numbers = $state<{ priority?: number; delay_ms?: number; ttl_ms?: number }>({});
  let texts = $state({ ordering_key: '', dedup_id: '' });

  const linesOf = (pairs: Record<string, string>) =>
    Object.entries(pairs)
      .map(([name, value]) => `${name}: ${value}`)
      .join('\n');

  function fill() {
    if (!original) return;
    draft = new Draft(bytesOf(original.payload, original.payload_base64));
    headers = linesOf(original.headers);
    numbers = { priority: original.priority };
    texts = { ordering_key: original.ordering_key ?? '', dedup_id: '' };
  }

  async function publish() {
    const { message_id, duplicate } = await ask<{ message_id: string; duplicate: boolean }>(queue, 'publish', {
      ...numbers,
      ordering_key: texts.ordering_key || undefined,
      dedup_id: texts.dedup_id || undefined,
      // Reading the lines would change a value with a line break or with spaces at its ends.
      headers: original && headers === linesOf(original.headers) ? original.headers : pairsOf(headers, 'headers'),
      payload_base64: toBase64(draft.bytes('payload')),
    });
    if (duplicate) throw new Error(`Nothing was published: message ${message_id} has this 'dedup_id'.`);
    await onchange();
    return `Message ${message_id} is published.`;
  }
</script>

<Action
  primary={!original}
  label={original ? 'Edit and publish a copy' : 'Publish'}
  title={original ? undefined : `Publish to ${titleOf(queue)}`}
  submit="Publish"
  onopen={fill}
  run={publish}
>
  {#if original}<p>This publishes another message. The dead letter stays until you delete it.</p>{/if}
  {#if original?.headers_base64?.length || original?.ordering_key_base64}
    <p class="banner warn">The copy leaves out the headers and the ordering key that are not text.</p>
  {/if}
  <BytesField name="payload" label="Payload" bind:draft />
  <details bind:open>
    <summary>Options</summary>
    <div class="stack">
      <Field
        name="priority"
        label="Priority"
        type="number"
        min={0}
        max={9}
        hint="9 is delivered first."
        bind:value={numbers.priority}
      />
      <Field name="delay_ms" label="Delay (ms)" type="number" min={0} max={MILLIS_MAX} bind:value={numbers.delay_ms} />
      <Field name="ttl_ms" label="TTL (ms)" type="number" min={0} max={MILLIS_MAX} bind:value={numbers.ttl_ms} />
      <Field
        name="ordering_key"
        label="Ordering key"
        hint="Messages with the same key are delivered one after another."
        bind:value={texts.ordering_key}
      />
      <Field name="dedup_id" label="Deduplication id" bind:value={texts.dedup_id} />
      <Field name="headers" label="Headers" type="lines" placeholder="name: value" bind:value={headers} />
    </div>
  </details>
</Action>

<style>
  details > div {
    margin-top: 0.75rem;
  }
</style>
