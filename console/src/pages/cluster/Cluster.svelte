<script lang="ts">
  import { PAST, type Samples } from '$lib/history.svelte';
  import { monitor } from '$lib/monitor.svelte';
  import { Poll } from '$lib/poll.svelte';
  import { call } from '$lib/rest';
  import { link } from '$lib/route.svelte';
  import { Facts, Heading, Problem, type Fact } from '$ui';
  import { SynapError } from 'synap-client';
  import { leaderOf, votersOf, type Status } from './api';
  import { connection, isUnreachable, type Peer } from './connection.svelte';
  import Groups from './Groups.svelte';
  import Replication from './Replication.svelte';
  import Trends from './Trends.svelte';

  /** Null if the server is no member of a cluster. */
  const status: Poll<Status | null | undefined> = new Poll(
    async (signal) => {
      if (!monitor.mayReadMetrics) return undefined;
      return connection.status(signal).catch((error: unknown) => {
        if (error instanceof SynapError && error.code === 'NOT_SUPPORTED') return null;
        throw error;
      });
    },
    () => (status.value ? 1000 : Infinity),
  );
  const isMember = $derived(Boolean(status.value));
  /** Without metrics the server has no samples. */
  const past = new Poll(
    async (signal) =>
      isMember && monitor.hasMetrics
        ? call<{ charts?: Samples }>('GET', '/metrics/summary', { query: PAST, signal })
        : null,
    Infinity,
  );
  const stale = $derived(Boolean(status.value) && isUnreachable(status.error));
  const homeIsDown = $derived(stale || connection.fallback !== undefined);

  $effect(() => {
    monitor.pageReportsOutage = homeIsDown;
    return () => (monitor.pageReportsOutage = false);
  });

  function facts(own: Status): Fact[] {
    const { voters, reachable, quorum } = votersOf(own);
    return [
      { name: 'Leader', value: leaderOf(own) ?? 'none', note: `term ${own.term} of group ${own.group}` },
      { name: 'Reachable voters', value: `${reachable} of ${voters}`, note: `the quorum is ${quorum}` },
      { name: 'Feature level', value: String(own.feature_level) },
    ];
  }
</script>

{#snippet consoleOf({ name, url }: Peer)}<a href="{url}/{link('cluster')}">Open the console of {name}</a>{/snippet}

<Heading title="Cluster and replicas" />
{#if stale}
  <div class="banner bad" role="alert">
    <p>
      {connection.home}, which serves this console, does not answer, and no other member does. This is the last known
      state. The others answer this page only if their <code>http.allowed_origins</code> contains {location.origin}.
    </p>
    <p class="row">
      {#each connection.peers as peer (peer.name)}{@render consoleOf(peer)}{/each}
    </p>
  </div>
{:else if connection.fallback}
  <p class="banner warn" role="alert">
    {connection.home}, which serves this console, does not answer. This page continues through {connection.fallback
      .name}.
    {@render consoleOf(connection.fallback)} for the other pages.
  </p>
{:else}
  <Problem error={status.error} />
{/if}
{#if !monitor.mayReadMetrics}
  <p>This page needs the permission <code>admin=read</code>.</p>
{:else if status.value !== undefined}
  {#if status.value}
    <div class={['stack', { stale }]}>
      <Facts tiles facts={facts(status.value)} />
      <Groups own={status.value} {stale} ondone={status.refresh} />
      {#key past.value}<Trends status={status.value} past={past.value?.charts} />{/key}
    </div>
  {/if}
  {#if !homeIsDown}<Replication member={status.value !== null} />{/if}
{/if}

<style>
  .stale {
    filter: grayscale(1);
  }
</style>
