<!-- @component The headers and the body of a request, or with the prefix those of a response. -->
<script lang="ts" generics="Prefix extends '' | 'response_'">
  import { Facts, known, Payload } from '$ui';
  import type { Message } from './api';

  let { title, of, prefix }: { title: string; of: Message<Prefix>; prefix: Prefix } = $props();

  const body = $derived(of[`${prefix}body`]);
</script>

<section class="card stack" aria-label={title}>
  <h2>{title}</h2>
  <Facts facts={known(of[`${prefix}headers`])} />
  {#if body}
    <Payload label="Body" value={body} />
  {:else}<p class="muted">{of[`${prefix}body_binary`] ? 'The body is binary and was omitted.' : 'No body.'}</p>{/if}
  {#if of[`${prefix}body_truncated`]}<p class="warn">The body was truncated.</p>{/if}
</section>
