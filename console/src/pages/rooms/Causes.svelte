<!-- @component The chain of events that led to an event, and below it all that followed from it. -->
<script lang="ts">
  import { duration } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Problem, Table, type Column } from '$ui';
  import { list } from './api';
  import { causesOf, eventLink, lineOf, type Line, type StoredEvent } from './events';

  let { event }: { event: StoredEvent } = $props();

  type Node = Line & { depth: number };
  const EFFECTS_MAX = 500;
  const INDENTS_MAX = 12;

  const causes = new Poll((signal) => causesOf(event, signal), Infinity);
  const effects = new Poll(async (signal) => {
    const found = await list<StoredEvent & { depth: number }>(
      'stream.descendants',
      { id: event.id },
      signal,
      EFFECTS_MAX,
    );
    return { ...found, rows: found.rows.map((each): Node => ({ ...lineOf(each), depth: each.depth })) };
  }, Infinity);

  const chain = $derived([...(causes.value?.lines ?? []), lineOf(event)].map((line, depth) => ({ ...line, depth })));
  const below = $derived(effects.value?.rows.map((node) => ({ ...node, depth: node.depth + chain.length - 1 })) ?? []);
  const since = ({ timestamp }: Node) => duration(timestamp - (chain[0]?.timestamp ?? timestamp));
  const columns: Column<Node>[] = [
    { title: 'Event', cell: branch, width: 22 },
    { title: 'Room', text: ({ room }) => room, width: 10 },
    { title: 'Delay', text: since, width: 6.5, numeric: true },
    { title: 'Data', text: ({ start }) => start, mono: true },
  ];
</script>

{#snippet branch(node: Node)}
  <span
    class="muted"
    role="img"
    aria-label="level {node.depth}"
    style:margin-left="{Math.min(node.depth, INDENTS_MAX)}rem"
  >
    {node.depth > 0 ? '└' : '●'}
  </span>
  <a href={eventLink(node)} aria-current={node.id === event.id}>{node.event ?? 'event'} #{node.offset}</a>
{/snippet}

<h2>Causes and effects</h2>
<Problem error={causes.error} />
{#if causes.value?.unread}
  <p class="muted">The chain goes on with the cause <code>{causes.value.unread}</code>, which is not shown.</p>
{/if}
<Table
  label="Causes and effects"
  rows={[...chain, ...below]}
  {columns}
  key={(node) => node}
  selected={({ id }) => id === event.id}
  empty=""
/>
<Problem error={effects.error} />
{#if effects.value?.cut}
  <p class="muted">Only the first {below.length} effects are shown. Open one to see its own.</p>
{:else if effects.value && causes.value && chain.length + below.length === 1}
  <p class="muted">An event names its cause in <code>causation_id</code>. No event names this one.</p>
{/if}
