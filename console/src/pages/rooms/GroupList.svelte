<script lang="ts">
  import { figure, Problem, Table, type Column } from '$ui';
  import { pacedPoll, type Listed } from './api';
  import type { GroupRow } from './groups';

  let { load }: { load: (signal: AbortSignal) => Promise<Listed<GroupRow>> } = $props();

  const groups = pacedPoll((signal) => load(signal));
  const columns: Column<GroupRow>[] = [
    { title: 'Group', text: ({ name }) => name, href: ({ href }) => href, sort: ({ name }) => name },
    { title: 'Room or topic', text: ({ reads }) => reads, sort: ({ reads }) => reads },
    { title: 'Kind', text: ({ shared }) => (shared ? 'shared' : 'exclusive'), width: 6.5 },
    figure('Members', 7.5, ({ members }) => members),
    figure('Lag', 7.5, ({ lag }) => lag),
    figure('Pending', 7.5, ({ shared }) => shared?.pending),
    figure('Dead letters', 7.5, ({ shared }) => shared?.dead_letters),
  ];
</script>

<Problem error={groups.error} />
<Table
  label="Consumer groups"
  rows={groups.value?.rows}
  {columns}
  key={({ href }) => href}
  empty="No groups. The members of a group divide the events of a room or a topic. Create it on the page of either."
/>
{#if groups.value?.cut}
  <p class="muted">The server has more rooms or groups than this list asks about, so groups may be missing.</p>
{/if}
