<script lang="ts">
  import { Poll } from '$lib/poll.svelte';
  import { session } from '$lib/session.svelte';
  import { Action, Field, Problem } from '$ui';
  import { leaderOf, ranges, SHARDS, type Group, type Status } from './api';
  import { connection, isUnreachable } from './connection.svelte';
  import GroupCard from './GroupCard.svelte';
  import Rebalance from './Rebalance.svelte';

  /** `own` is the status of the console's group, and `stale` says that no member answers. */
  let { own, stale, ondone }: { own: Status; stale: boolean; ondone: () => unknown } = $props();

  const all = new Poll(
    async (signal) => (await connection.get<{ groups: Group[] }>('cluster/groups', signal)).groups,
    3000,
  );
  const groups = $derived(all.value ?? []);
  const leaving = $derived(groups.flatMap((each) => each.leaving ?? []));
  const unserved = $derived(
    [...Array(SHARDS).keys()].filter((shard) => !groups.some(({ shards }) => shards.includes(shard))),
  );
  let nodes = $state('');
  let shard = $state<number>();
  let target = $state('1');

  /** The own group is drawn at once; the list waits for the leaders of all groups. */
  const drawn = $derived<Group[]>(
    all.value ?? [{ group: own.group, leader: leaderOf(own) ?? '', members: [], shards: [] }],
  );

  async function change(route: string, body: object, done: string) {
    await connection.post(`cluster/${route}`, body);
    await all.refresh();
    return done;
  }
</script>

<div class="row">
  <h2>Shard groups</h2>
  {#if groups.length > 1}<Rebalance />{/if}
  {#if session.identity?.is_admin}
    <Action
      label="Add group"
      submit="Add"
      run={() => change('add-group', { nodes }, 'The group is added. Move shards to it.')}
      blame={() => 'nodes'}
    >
      <p>A second cluster without data becomes a group of this one. It loses its own accounts.</p>
      <Field name="nodes" label="Members" required placeholder="m1@db4:15700,m2@db5:15700" bind:value={nodes} />
    </Action>
    {#if groups.length > 1}
      <Action
        label="Move shard"
        submit="Move"
        run={() => change('move', { shard, group: Number(target) }, `Group ${target} has shard ${shard}.`)}
      >
        <p>Clients can use the shard while it moves.</p>
        <Field name="shard" label="Shard" type="number" min={0} max={SHARDS - 1} required bind:value={shard} />
        <Field
          name="group"
          label="To group"
          options={Object.fromEntries(groups.map(({ group }) => [group, String(group)]))}
          bind:value={target}
        />
      </Action>
    {/if}
  {/if}
</div>
<Problem error={!isUnreachable(all.error) && all.error} />
{#if leaving.length > 0}
  <p class="banner muted">Shards migrating to another group: {ranges(leaving)}.</p>
{:else if unserved.length > 0 && groups.length > 0 && groups.every((group) => group.leader)}
  <p class="banner bad">
    No group has the shards {ranges(unserved)}. If their data is lost, <code>synap cluster take-over</code> lets a group serve
    them empty.
  </p>
{/if}
{#each drawn as listed (listed.group)}
  {const { group, shards } = $derived(listed)}
  <GroupCard {listed} own={group === own.group ? own : undefined} loading={!all.value} {stale} {ondone}>
    {#if session.identity?.is_admin && all.value && group > 1 && shards.length === 0}
      <Action
        label="Remove"
        title="Remove group {group}"
        danger
        run={() => change('remove-group', { group }, `Group ${group} is removed.`)}
      >
        <p>The servers of this group serve nothing afterwards.</p>
      </Action>
    {/if}
  </GroupCard>
{/each}

<style>
  h2 {
    margin-right: auto;
  }
</style>
