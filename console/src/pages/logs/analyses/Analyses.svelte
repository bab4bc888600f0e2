<script lang="ts">
  import { route } from '$lib/route.svelte';
  import type { TabProps } from '../tabs';
  import Analysis from './Analysis.svelte';
  import List from './List.svelte';
  import Start from './Start.svelte';

  let { id: project }: TabProps = $props();

  const id = $derived(route.get('analysis'));
</script>

{#if id}
  {#key id}<Analysis {project} {id} />{/key}
{:else}
  <Start {project} />
  <List {project} />
{/if}
