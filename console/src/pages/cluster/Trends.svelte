<!-- @component The lag and the connections in the console's group. Their past is what the answering member has seen. -->
<script lang="ts">
  import { History, type Line, type Samples } from '$lib/history.svelte';
  import { Chart } from '$ui';
  import { untrack } from 'svelte';
  import type { Status } from './api';

  let { status, past }: { status: Status; past?: Samples } = $props();

  const sampler = untrack(() => status.node);
  const receivedMs = Date.now();
  /** A group has at most five voters, and a chart as many colours. */
  const members = $derived(status.members.filter(({ role }) => role !== 'spare').slice(0, 5));
  const names = $derived(members.map(({ name }) => name).join('\n'));
  const lines = $derived(names.split('\n'));
  const lag = $derived(history((name) => `lag:${name}`));
  const connections = $derived(
    history((name) => (value) => (name === sampler ? value('http_connections') + value('resp_connections') : NaN)),
  );

  function history(lineOf: (member: string) => Line): History {
    const each = lines.map(lineOf);
    return untrack(() => new History(each.length).addPast(past, each, receivedMs));
  }

  $effect(() => {
    lag.add(members.map((member) => member.behind));
    connections.add(members.map((member) => member.connections));
  });
</script>

<div class="columns">
  <Chart title="Replication lag in entries, group {status.group}" {lines} columns={lag.columns} />
  <Chart title="Connections, group {status.group}" {lines} columns={connections.columns} />
</div>
