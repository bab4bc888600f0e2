<!-- @component Publishes a message, or an edited copy of one. -->
<script lang="ts">
  import { bytesOf, toBase64 } from '$lib/bytes';
  import { Draft, pairsOf } from '$lib/draft.svelte';
  import { Action, BytesField, Field } from '$ui';
  import { ask, titleOf, type Message } from './api';
  import DeliveryOptions, { argumentsOf, type Options } from './DeliveryOptions.svelte';
  import { MILLIS_MAX } from './Setting.svelte';

  let { queue, original, onchange }: { queue: string; original?: Message; onchange: () => Promise<void> } = $props();

  const KEY = { name: 'message_key', label: 'Message key', hint: 'The queue keeps one message for each key.' };

  let draft = $state.raw(new Draft());
  let headers = $state('');
  let options = $state<Options>({});
  let ttlMs = $state<number>();
  let dedupId = $state('');

  const linesOf = (pairs: Record<string, string>) =>
    Object.entries(pairs)
      .map(([name, value]) => `${name}: ${value}`)
      .join('\n');

  function fill() {
    if (!original) return;
    draft = new Draft(bytesOf(original.payload, original.payload_base64));
    headers = linesOf(original.headers);
    const { priority, ordering_key, fairness_key } = original;
    options = { priority, ordering_key, fairness_key };
    ttlMs = undefined;
    dedupId = '';
  }

  async function publish() {
    type Published = { message_id: string; duplicate: boolean; replaced?: boolean };
    const { message_id, duplicate, replaced } = await ask<Published>(queue, 'publish', {
      ...argumentsOf(options, KEY.name),
      ttl_ms: ttlMs,
      dedup_id: dedupId || undefined,
      // Reading the lines would change a value with a line break or with spaces at its ends.
      headers: original && headers === linesOf(original.headers) ? original.headers : pairsOf(headers, 'headers'),
      payload_base64: toBase64(draft.bytes('payload')),
    });
    if (duplicate) {
      const known = [dedupId && "'dedup_id'", options.key && "'message_key'"].filter(Boolean).join(' or ');
      throw new Error(`Nothing was published: message ${message_id} has this ${known}.`);
    }
    await onchange();
    return `Message ${message_id} ${replaced ? 'has replaced the waiting one' : 'is published'}.`;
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
  {#if original?.headers_base64?.length || original?.ordering_key_base64 || original?.fairness_key_base64}
    <p class="banner warn">The copy leaves out the headers and the keys that are not text.</p>
  {/if}
  <BytesField name="payload" label="Payload" bind:draft />
  <DeliveryOptions key={KEY} bind:options>
    <Field name="ttl_ms" label="TTL (ms)" type="number" min={0} max={MILLIS_MAX} bind:value={ttlMs} />
    <Field name="dedup_id" label="Deduplication id" bind:value={dedupId} />
    <Field name="headers" label="Headers" type="lines" placeholder="name: value" bind:value={headers} />
  </DeliveryOptions>
</Action>
