<!-- @component Says why a calculation has found nothing, and how to go on. -->
<script lang="ts">
  import { link, route } from '$lib/route.svelte';
  import type { Snippet } from 'svelte';
  import { range, rangeParameters } from '../range';

  let { project, records, children }: { project: string; records: number; children?: Snippet } = $props();

  const isAll = $derived(rangeParameters(range()).last === 'all');
</script>

<p class="card">
  {#if records > 0}
    {@render children?.()}
  {:else if isAll}
    No records are selected. If the project is empty,
    <a href={link('logs', { name: project, tab: 'files' })}>upload a log</a>.
  {:else}
    No records are selected in this range.
  {/if}
  {#if !isAll}<a href={route.with(rangeParameters({}))}>Look at all time</a>{/if}
</p>
