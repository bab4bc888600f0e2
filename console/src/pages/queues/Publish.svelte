<script lang="ts">
  import { toBase64 } from '$lib/bytes';
  import { Draft, pairsOf } from '$lib/draft.svelte';
  import { Action, BytesField, Field } from '$ui';
  import { ask } from './api';
  import { MILLIS_MAX } from './Setting.svelte';

  let { queue, onchange }: { queue: string; onchange: () => Promise<void> } = $props();

  let draft = $state.raw(new Draft());
  let open = $state(false);
  let headers = $state('');
  let numbers = $state<{ priority?: number; delay_ms?: number; ttl_ms?: number }>({});
  let texts = $state({ ordering_key: '', dedup_id: '' });

  async function publish() {
    const { message_id, duplicate } = await ask<{ message_id: string; duplicate: boolean }>(queue, 'publish', {
      ...numbers,
      ordering_key: texts.ordering_key || undefined,
      dedup_id: texts.dedup_id || undefined,
      headers: pairsOf(headers, 'headers'),
      payload_base64: toBase64(draft.bytes('payload')),
    });
    if (duplicate) throw new Error(`Nothing was published: message ${message_id} has this 'dedup_id'.`);
    await onchange();
    return `Message ${message_id} is published.`;
  }
</script>

<Action primary label="Publish" title="Publish to {queue}" run={publish}>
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
