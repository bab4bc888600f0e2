<script lang="ts">
  import { bytes, count, duration, plural, rate, second } from '$lib/format';
  import { columnsOf, PAST, type Samples } from '$lib/history.svelte';
  import { internalObjects } from '$lib/internal.svelte';
  import { monitor } from '$lib/monitor.svelte';
  import { Poll } from '$lib/poll.svelte';
  import { call } from '$lib/rest';
  import { link } from '$lib/route.svelte';
  import type { Labels, Scrape } from '$lib/scrape';
  import { Chart, Facts, Heading, Problem, ShowInternal, type Fact } from '$ui';
  import { SynapError } from 'synap-client';
  import AlertList from './AlertList.svelte';
  import { alertsOf, isInternalSeries } from './alerts';
  import { charts, THROUGHPUT } from './charts';

  const { health, metrics } = $derived(monitor);
  const mayAsk = $derived(metrics !== undefined);
  const summary = new Poll(
    async (signal) => (mayAsk ? call<{ charts: Samples }>('GET', '/metrics/summary', { query: PAST, signal }) : null),
    5000,
  );
  const samples = $derived(summary.value?.charts);
  const operations = $derived(
    Object.values(THROUGHPUT).reduce((sum, name) => sum + (samples?.lines[name]?.at(-1) ?? NaN), 0),
  );

  const isShown = (labels: Labels) => internalObjects.shown || !isInternalSeries(labels);

  function role(metrics: Scrape): Fact {
    const role = metrics.samples('replication_role').find(({ value }) => value > 0)?.labels.role ?? 'primary';
    const fact = { name: 'Role', value: role, href: link('cluster') };
    if (metrics.samples('cluster_leader_known').length > 0) {
      return { ...fact, value: { primary: 'leader', replica: 'follower' }[role] ?? role, note: 'of a cluster' };
    }
    return role === 'primary'
      ? { ...fact, note: plural(metrics.sum('replication_connected_replicas'), 'replica') }
      : fact;
  }

  function facts(metrics: Scrape): Fact[] {
    const memoryMax = metrics.sum('kv_memory_bytes', { type: 'max' });
    const snapshot = metrics.sum('snapshot_last_success_timestamp_seconds');
    return [
      { name: 'Operations', value: rate(operations) },
      { name: 'Keys', value: count(metrics.sum('kv_keys_total')), href: link('keys') },
      {
        name: 'Messages',
        value: count(metrics.sum('queue_depth', isShown)),
        note: plural(metrics.sum('queue_dlq_messages', isShown), 'dead letter'),
        href: link('queues'),
      },
      { name: 'Events', value: count(metrics.sum('stream_buffer_size', isShown)), href: link('rooms') },
      {
        name: 'Memory',
        value: bytes(metrics.sum('kv_memory_bytes', { type: 'used' })),
        note: memoryMax > 0 ? `of ${bytes(memoryMax)}` : 'no limit',
      },
      {
        name: 'WAL size',
        value: bytes(metrics.sum('log_bytes')),
        note: snapshot > 0 ? `snapshot ${duration(Math.max(0, Date.now() - 1000 * snapshot))} ago` : 'no snapshot yet',
      },
      role(metrics),
    ];
  }
</script>

<Heading title="Overview">
  {#if health}
    <span class="muted">Version {health.version}, up for {duration(health.uptime_ms)}</span>
    <span class="badge {health.ready ? 'good' : 'bad'}">{health.ready ? 'ready' : 'not ready'}</span>
  {/if}
  {#if metrics}<ShowInternal />{/if}
</Heading>

{#if health?.reason}<p class="banner bad">{health.reason}</p>{/if}
{#if metrics}
  <AlertList all={alertsOf(metrics, Date.now())} />
  <Facts tiles facts={facts(metrics)} />
  {const earliest = $derived(1000 * Math.ceil(metrics.sum('undo_earliest_timestamp_seconds')))}
  <p class="muted">
    {#if earliest > 0}
      The earliest restorable time is {second(earliest)}.
      <a href={link('audit', { destructive: 'true' })}>Find the moment before a mistake</a>.
    {:else}This server has no undo window.{/if}
  </p>
  {#if role(metrics).value === 'follower'}
    <p class="muted">A follower forwards commands to the leader, whose overview has their throughput and latency.</p>
  {/if}
  {#if summary.error instanceof SynapError && summary.error.status}<Problem error={summary.error} />{/if}
  <div class="columns">
    {#each charts as { title, lines, format } (title)}
      <Chart {title} {format} lines={Object.keys(lines)} columns={columnsOf(samples, Object.values(lines))} />
    {/each}
  </div>
{:else if !monitor.hasMetrics}
  <p>The overview needs metrics, but the setting <code>metrics.enabled</code> is false.</p>
{:else if !monitor.mayReadMetrics}
  <p>The overview needs the permission <code>admin=read</code>. The other pages show what you may read.</p>
{/if}
