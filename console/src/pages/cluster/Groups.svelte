<script lang="ts">
  import { bytes, count } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { session } from '$lib/session.svelte';
  import { Action, Field, Problem, Table, type Column } from '$ui';
  import { get, post, ranges } from './api';

  interface Group {
    group: number;
    /** Empty if the group does not answer. */
    leader: string;
    members: string[];
    shards: number[];
    leaving?: number[];
    keys?: number;
    used_bytes?: number;
  }

  const SHARDS = 64;
  const all = new Poll(async (signal) => (await get<{ groups: Group[] }>('cluster/groups', signal)).groups, 5000);
  const groups = $derived(all.value ?? []);
  const leaving = $derived(groups.flatMap((each) => each.leaving ?? []));
  const unserved = $derived(
    [...Array(SHARDS).keys()].filter((shard) => !groups.some(({ shards }) => shards.includes(shard))),
  );
  let nodes = $state('');
  let shard = $state<number>();
  let target = $state('1');

  const columns: Column<Group>[] = [
    { title: 'Group', text: ({ group }) => String(group), width: 5 },
    { title: 'Leader', cell: leader, width: 7.5 },
    {
      title: 'Shards',
      text: ({ shards }) => (shards.length > 0 ? `${shards.length}: ${ranges(shards)}` : 'none'),
      width: 10,
    },
    { title: 'Keys', text: ({ keys }) => count(keys), width: 7.5, numeric: true },
    { title: 'Memory', text: (group) => bytes(group.used_bytes), width: 7, numeric: true },
    { title: 'Members', text: ({ members }) => members.join(', ') },
    { title: 'Actions', cell: action, width: 7 },
  ];

  async function change(route: string, body: object, done: string) {
    await post(`cluster/${route}`, body);
    await all.refresh();
    return done;
  }
</script>

{#snippet leader(group: Group)}
  {#if group.leader}{group.leader}{:else}<span class="badge bad">unreachable</span>{/if}
{/snippet}
{#snippet action({ group, shards }: Group)}
  {#if session.identity?.is_admin && group > 1 && shards.length === 0}
    <Action
      label="Remove"
      title="Remove group {group}"
      danger
      run={() => change('remove-group', { group }, `Group ${group} is removed.`)}
    >
      <p>The servers of this group serve nothing afterwards.</p>
    </Action>
  {/if}
{/snippet}

<div class="row">
  <h2>Shard groups</h2>
  {#if session.identity?.is_admin}
    <Action
      label="Add group"
      submit="Add"
      run={() => change('add-group', { nodes }, 'The group is added. Move shards to it.')}
      blame={() => 'nodes'}
    >
      <p>A second cluster without data becomes a group of this one. It loses its own accounts.</p>
      <Field name="nodes" label="Its members" required placeholder="m1@db4:15700,m2@db5:15700" bind:value={nodes} />
    </Action>
    {#if groups.length > 1}
      <Action
        label="Move shard"
        submit="Move"
        run={() => change('move', { shard, group: Number(target) }, `Group ${target} has shard ${shard}.`)}
      >
        <p>
          Clients can use the shard while it moves. <code>synap cluster rebalance</code> moves shards until all groups have
          about as many.
        </p>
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
<Problem error={all.error} />
{#if leaving.length > 0}
  <p class="banner muted">Shards on their way to another group: {ranges(leaving)}.</p>
{:else if unserved.length > 0 && groups.length > 0 && groups.every((group) => group.leader)}
  <p class="banner bad">
    No group has the shards {ranges(unserved)}. If their data is lost, <code>synap cluster take-over</code> lets a group serve
    them empty.
  </p>
{/if}
<Table label="Groups" rows={all.value} {columns} key={({ group }) => group} empty="No group answers." />
