<script lang="ts">
  import { time } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Cut, figure, Problem, Table, type Column } from '$ui';
  import { list } from './api';
  import { eventLink } from './events';
  import type { Delivery } from './groups';

  let { room, group }: { room: string; group: string } = $props();

  const pending = new Poll((signal) => list<Delivery>('stream.pending', { room, group }, signal));
  const columns: Column<Delivery>[] = [
    {
      title: 'Offset',
      text: ({ offset }) => String(offset),
      href: ({ offset }) => eventLink({ room, offset }),
      width: 6.5,
      numeric: true,
    },
    { title: 'State', text: ({ state }) => state, width: 6.5 },
    { title: 'Member', text: ({ consumer }) => consumer ?? '', sort: ({ consumer }) => consumer ?? '' },
    figure('Deliveries', 7, (row) => row.delivery_count),
    { title: 'Delivered', text: (row) => time(row.handed_out_at), sort: (row) => row.handed_out_at, width: 13 },
    { title: 'Last error', text: (row) => row.last_error ?? '' },
  ];
</script>

<Problem error={pending.error} />
<Table
  label="Pending events"
  rows={pending.value?.rows}
  {columns}
  key={({ offset }) => offset}
  empty="No events are pending."
/>
<Cut list={pending.value} />
