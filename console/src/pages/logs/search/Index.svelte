<!-- @component The state of the index in one line. -->
<script lang="ts">
  import { bytes, plural, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Problem } from '$ui';
  import { path } from 'synap-client';
  import { call } from '../api';
  import type { IndexState } from './query';

  interface Status extends IndexState {
    records: number;
    node_bytes: number;
    rebuilt_ms?: number;
    rebuilt_reason?: string;
  }

  let { project }: { project: string } = $props();

  const status: Poll<Status> = new Poll(
    (signal) => call<Status>('GET', path`/${project}/search/index`, { signal }),
    () => (status.value?.state === 'ready' && status.value.behind_batches === 0 ? Infinity : 5000),
  );
</script>

<Problem error={status.error} />
{#if status.value}
  {const { state, records, behind_batches, node_bytes, rebuilt_ms, rebuilt_reason } = $derived(status.value)}
  <p class="muted">
    The index is {state}. It has {plural(records, 'record')} of this project, and {bytes(node_bytes)} for all projects.
    {#if behind_batches > 0}It lacks {plural(behind_batches, 'batch', 'batches')}.{/if}
    {#if rebuilt_ms}It was rebuilt at {second(rebuilt_ms)}: {rebuilt_reason}{/if}
  </p>
{/if}
