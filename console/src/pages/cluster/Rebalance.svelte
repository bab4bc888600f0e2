<!-- @component Starts a rebalance after showing its plan, and shows the progress of a running one. -->
<script lang="ts">
  import { bytes, message } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { session } from '$lib/session.svelte';
  import { Action } from '$ui';
  import type { Rebalance } from './api';
  import { connection } from './connection.svelte';

  const ROUTE = 'cluster/rebalance';
  const last = new Poll((signal) => connection.get<Rebalance>(ROUTE, signal));
  let plan = $state.raw<Promise<Rebalance>>();

  function size(memory: number, disk = 0) {
    return disk ? `${bytes(memory)} of memory and ${bytes(disk)} of disk` : bytes(memory);
  }

  async function post(route: string, done: string) {
    await connection.post(route, {});
    await last.refresh();
    return done;
  }
</script>

{#if last.value?.state === 'running'}
  {const { moved, pending, pending_bytes, pending_disk_bytes, waits_for } = $derived(last.value)}
  <span class="muted">
    Rebalancing: {moved} of {moved + pending} shards, {size(pending_bytes, pending_disk_bytes)} left. {waits_for}
  </span>
  {#if session.identity?.is_admin}
    <Action label="Cancel rebalance" run={() => post(`${ROUTE}/cancel`, 'The rebalance is cancelled.')} />
  {/if}
{:else if session.identity?.is_admin}
  <Action
    label="Rebalance"
    submit="Start"
    onopen={() => (plan = connection.post<Rebalance>(ROUTE, { dry_run: true }))}
    run={() => post(ROUTE, 'The rebalance has started.')}
  >
    {#await plan then shown}
      <p>Shards to move: {shown?.pending}. {shown?.obstacles.join('. ')}</p>
      {#each shown?.groups ?? [] as each (each.group)}
        <p>
          Group {each.group}: from {size(each.bytes, each.disk_bytes)} to {size(
            each.planned_bytes,
            each.planned_disk_bytes,
          )}.
        </p>
      {/each}
    {:catch error}
      <p>{message(error)}</p>
    {/await}
  </Action>
{/if}
