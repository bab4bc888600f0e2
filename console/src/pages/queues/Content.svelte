<!-- @component What a message was published with, after the facts of its state. -->
<script lang="ts">
  import { fromBase64 } from '$lib/bytes';
  import { time } from '$lib/format';
  import { nameOf } from '$lib/names';
  import { Facts, Payload, type Fact } from '$ui';
  import type { Message } from './api';

  let { message, facts }: { message: Message; facts: Fact[] } = $props();

  const headers = $derived([
    ...Object.entries(message.headers),
    ...(message.headers_base64 ?? []).map((pair) => pair.map((each) => nameOf(undefined, each))),
  ]);
  const all = $derived([
    ...facts,
    { name: 'Published', value: time(message.published_ms) },
    { name: 'Expires', value: message.expires_at_ms ? time(message.expires_at_ms) : '' },
    { name: 'Priority', value: String(message.priority) },
    { name: 'Ordering key', value: nameOf(message.ordering_key, message.ordering_key_base64) },
    { name: 'Fairness key', value: nameOf(message.fairness_key, message.fairness_key_base64) },
    { name: 'Message key', value: nameOf(message.message_key, message.message_key_base64) },
  ]);
</script>

<div class="columns">
  <Facts
    facts={[
      ...all.filter(({ value }) => value),
      ...headers.map(([name, value = '']) => ({ name: `Header ${name}`, value })),
    ]}
  />
  <Payload label="Payload" value={message.payload ?? fromBase64(message.payload_base64 ?? '')} />
</div>
