<script lang="ts">
  import { count } from '$lib/format';
  import { session } from '$lib/session.svelte';
  import { Action, Facts, Table, type Column } from '$ui';
  import { post, type Member, type Status } from './api';

  let { status, ondone }: { status: Status; ondone: () => unknown } = $props();

  const voters = $derived(status.members.filter(({ role }) => role === 'leader' || role === 'voter'));
  const answering = $derived(voters.filter(({ answers }) => answers).length);
  const quorum = $derived(Math.floor(voters.length / 2) + 1);
  const silent = $derived(status.members.filter(({ answers }) => !answers).map(({ name }) => name));
  const columns: Column<Member>[] = [
    { title: 'Member', text: ({ name }) => (name === status.node ? `${name} (this server)` : name) },
    { title: 'Address', text: ({ address }) => address },
    { title: 'Role', text: ({ role }) => (role === 'voter' ? 'follower' : role), width: 6 },
    { title: 'State', cell: answers, width: 8 },
    { title: 'Lag (entries)', text: ({ behind }) => count(behind), width: 9, numeric: true },
    { title: 'Version', text: ({ version }) => version ?? '–', width: 9 },
    { title: 'Actions', cell: actions, width: 11 },
  ];

  async function drain(node: string) {
    const { changed } = await post('cluster/drain', { node });
    await ondone();
    return changed ? `${node} has handed over to another member.` : `${node} does not lead, so there is nothing to do.`;
  }

  async function remove(node: string) {
    await post('cluster/remove', { node });
    await ondone();
    return `${node} is removed.`;
  }
</script>

{#snippet answers(member: Member)}
  <span class="badge {member.answers ? 'good' : 'bad'}">{member.answers ? 'reachable' : 'unreachable'}</span>
{/snippet}
{#snippet actions({ name, role }: Member)}
  {#if session.identity?.is_admin && status.leader && role !== 'spare'}
    <Action label="Remove" title="Remove {name}" danger run={() => remove(name)}>
      <p>
        The server of {name} leaves the cluster and stops. It can only join again with an empty data folder.
        {#if name === status.node}It serves this console, so continue on another member.{/if}
      </p>
    </Action>
    {#if name === status.leader}
      <Action label="Drain" title="Drain {name}" run={() => drain(name)}>
        <p>
          Another member leads instead of {name}. Writes pause for a moment, and clients must connect again. Nothing
          acknowledged is lost.
        </p>
      </Action>
    {/if}
  {/if}
{/snippet}

{#if answering < quorum}
  <p class="banner bad" role="alert">
    The cluster has no quorum, so reads and writes fail. It needs {quorum} of its {voters.length} voters. Start {silent.join(
      ' or ',
    )}, or repair the network between the members.
  </p>
{:else if !status.leader}
  <p class="banner bad" role="alert">
    The cluster has no leader. An election takes a few seconds; if it takes longer, read the logs of the members.
  </p>
{:else if silent.length > 0}
  <p class="banner warn" role="alert">
    No answer from {silent.join(', ')}. Start each again, or remove it if it does not return.
  </p>
{/if}
{#if voters.length % 2 === 0}
  <p class="banner warn">
    {voters.length} voters survive no more failures than {voters.length - 1}. Add or remove a member.
  </p>
{/if}
{#each status.members.filter(({ other_limits }) => other_limits?.length) as { name, other_limits } (name)}
  <p class="banner warn">{name} has other limits than the leader: {other_limits?.join('; ')}</p>
{/each}
<Facts
  tiles
  facts={[
    { name: 'Leader', value: status.leader || 'none', note: `term ${status.term}` },
    { name: 'Reachable voters', value: `${answering} of ${voters.length}`, note: `the quorum is ${quorum}` },
    { name: 'Feature level', value: String(status.feature_level) },
  ]}
/>
<Table label="Members" rows={status.members} {columns} key={({ name }) => name} empty="No members." />
