<!-- @component The warnings of a shard group, with their remedies. -->
<script lang="ts">
  import { leaderOf, votersOf, type Status } from './api';

  let { status }: { status: Status } = $props();

  const { voters, reachable, quorum } = $derived(votersOf(status));
  const silent = $derived(status.members.filter(({ answers }) => !answers).map(({ name }) => name));
  /** A server in a full sync does not answer as a member, and may be about to become a voter. */
  const syncing = $derived(status.members.filter(({ full_sync }) => full_sync).map(({ name }) => name));
  const lost = $derived(silent.filter((name) => !syncing.includes(name)));
</script>

{#if reachable < quorum}
  <p class="banner bad" role="alert">
    The group has no quorum, so reads and writes fail. It needs {quorum} of its {voters} voters. Start {silent.join(
      ' or ',
    )}, or repair the network between the members.
  </p>
{:else if !leaderOf(status)}
  <p class="banner bad" role="alert">
    The group has no leader. An election takes a few seconds; if it takes longer, read the logs of the members.
  </p>
{:else if lost.length > 0}
  <p class="banner warn" role="alert">
    No answer from {lost.join(', ')}. Start each again, or remove it if it does not return.
  </p>
{/if}
{#if syncing.length > 0}
  <p class="banner warn">A full sync is running on {syncing.join(', ')}.</p>
{:else if voters % 2 === 0}
  <p class="banner warn">
    {voters} voters survive no more failures than {voters - 1}. Add or remove a member.
  </p>
{/if}
{#each status.members.filter(({ other_limits }) => other_limits?.length) as { name, other_limits } (name)}
  <p class="banner warn">{name} has different limits from the leader: {other_limits?.join('; ')}</p>
{/each}
