<!-- @component The messages of a queue that are not dead letters, by state. -->
<script lang="ts">
  import { count } from '$lib/format';
  import { route } from '$lib/route.svelte';
  import type { Stats } from './api';
  import Messages from './Messages.svelte';

  let { queue, stats, onchange }: { queue: string; stats: Stats; onchange: () => Promise<void> } = $props();

  const chosen = $derived(route.get('state'));
  const filter = $derived({ state: chosen });
  const states = $derived([
    { state: undefined, title: 'All', amount: stats.depth },
    { state: 'ready', title: 'Ready', amount: stats.ready },
    { state: 'delayed', title: 'Delayed', amount: stats.delayed },
    { state: 'leased', title: 'In flight', amount: stats.in_flight },
    { state: 'waiting', title: 'Blocked by key', amount: stats.waiting },
  ]);
  let list = $state<Messages>();

  export const refresh = async () => list?.refresh();
</script>

<div class="row" role="group" aria-label="Filter by state">
  {#each states as { state, title, amount } (title)}
    <button aria-pressed={state === chosen} onclick={() => route.replace({ state, cursor: undefined })}>
      {title} ({count(amount)})
    </button>
  {/each}
</div>
<Messages
  {queue}
  {filter}
  {onchange}
  bind:this={list}
  empty={chosen ? 'No message is in this state.' : 'The queue is empty.'}
/>
