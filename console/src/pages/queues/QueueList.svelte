<script lang="ts">
  import { count, duration, plural, rate } from '$lib/format';
  import { perSecond } from '$lib/history.svelte';
  import { jobTypeOf, nameOf } from '$lib/names';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { synap } from '$lib/session.svelte';
  import { Action, Field, figure, Filter, Heading, Problem, ShowInternal, Table, type Column } from '$ui';
  import { listQueues, matching, QUEUES_MAX, titleOf, type Listed } from './api';
  import Setting, { SETTINGS } from './Setting.svelte';

  type Row = Listed & { publishRate: number; ackRate: number };

  let before = { at: 0, byName: new Map<string, Listed>() };
  const queues = new Poll(load, () => Math.max(2000, before.byName.size));
  const filter = $derived(route.get('filter') ?? '');
  const rows = $derived(queues.value && matching(queues.value, filter));
  let fresh = $state({ queue: '', lease_ms: 30_000, max_deliveries: 4 });

  async function load(signal: AbortSignal): Promise<Row[]> {
    const listed = await listQueues(signal);
    const { at, byName } = before;
    before = { at: performance.now(), byName: new Map(listed.map((each) => [each.name, each])) };
    const rateOf = (queue: Listed, counter: 'published' | 'acked') =>
      perSecond(queue[counter], byName.get(queue.name)?.[counter], before.at - at);
    return listed.map((each) => ({ ...each, publishRate: rateOf(each, 'published'), ackRate: rateOf(each, 'acked') }));
  }

  async function create() {
    await synap().command('queue.create', { ...fresh, nx: true });
    route.go(link('queues', { name: nameOf(fresh.queue) }));
    return 'The queue is created.';
  }

  const columns: Column<Row>[] = [
    { title: 'Queue', text: ({ name }) => titleOf(name), cell: named, sort: ({ name }) => titleOf(name) },
    figure('Depth', 6.5, (row) => row.depth),
    { ...figure<Row>('Dead letters', 8.5, (row) => row.dead_letters), cell: dead },
    figure('In flight', 6.5, (row) => row.in_flight),
    figure('Workers', 6.5, (row) => row.workers_connected),
    figure('Oldest ready', 8.5, (row) => (row.ready > 0 ? row.oldest_ready_age_ms : NaN), duration),
    figure('Published', 7.5, (row) => row.publishRate, rate),
    figure('Acked', 6, (row) => row.ackRate, rate),
  ];
</script>

{#snippet named({ name, paused, internal }: Row)}
  {#if jobTypeOf(name)}<span class="badge muted">job type</span>
  {:else if internal}<span class="badge">internal</span>{/if}
  {#if paused}<span class="badge warn">paused</span>{/if}
  <a href={link('queues', { name })}>{titleOf(name)}</a>
{/snippet}
{#snippet dead({ name, dead_letters }: Row)}
  {#if dead_letters > 0}<a class="badge bad" href={link('queues', { name, tab: 'dead' })}>
      {count(dead_letters)}
    </a>{:else}0{/if}
{/snippet}

<Heading title="Queues">
  <Action primary label="Create a queue" submit="Create" run={create}>
    <Field name="queue" label="Name" required bind:value={fresh.queue} />
    <Setting {...SETTINGS.Delivery.lease_ms} name="lease_ms" bind:value={fresh.lease_ms} />
    <Setting {...SETTINGS.Delivery.max_deliveries} name="max_deliveries" bind:value={fresh.max_deliveries} />
  </Action>
</Heading>
<Problem error={queues.error} />
<div class="row">
  <Filter label="Filter by name" />
  {#if rows}<span class="muted">{plural(rows.length, 'queue')}</span>{/if}
  {#if (queues.value?.length ?? 0) >= QUEUES_MAX}<span class="warn">
      Only the first {count(QUEUES_MAX)} are read.
    </span>{/if}
  <ShowInternal />
</div>
<Table
  label="Queues"
  {rows}
  {columns}
  key={({ name }) => name}
  empty={filter ? 'No queue matches this name.' : 'There is no queue yet. Create one, then publish a message to it.'}
/>
