<!-- @component Draws a group's leader, with a replication link to each other member. -->
<script lang="ts">
  import { count, plural } from '$lib/format';
  import { link } from '$lib/route.svelte';
  import { session } from '$lib/session.svelte';
  import { Action } from '$ui';
  import { leaderOf, urlOf, type Member, type Status } from './api';
  import { connection } from './connection.svelte';

  interface Props {
    status: Status;
    isOwn: boolean;
    /** A member drains and removes only those of its own group. */
    changeable: boolean;
    ondone: () => unknown;
  }
  let { status, isOwn, changeable, ondone }: Props = $props();

  /** Under load a follower is always a few entries behind. */
  const LAGGING_ENTRIES = 100;
  const leader = $derived(leaderOf(status));
  const others = $derived(status.members.filter(({ name }) => name !== leader));

  function toneOf({ answers, behind = 0 }: Member): string {
    return !answers ? 'bad' : !leader ? 'muted' : behind > LAGGING_ENTRIES ? 'warn' : 'good';
  }

  async function drain(node: string) {
    const { changed } = await connection.post('cluster/drain', { node });
    await ondone();
    return changed ? `${node} transferred leadership to another member.` : `${node} is not the leader.`;
  }

  async function remove(node: string) {
    await connection.post('cluster/remove', { node });
    await ondone();
    return `${node} is removed.`;
  }
</script>

{#snippet actions({ name, role }: Member)}
  {#if name === leader}
    <Action label="Drain" title="Drain {name}" run={() => drain(name)}>
      <p>
        Leadership moves from {name} to another member. Writes pause for a moment, and clients must reconnect. Nothing acknowledged
        is lost.
      </p>
    </Action>
  {/if}
  {#if role !== 'spare'}
    <Action label="Remove" title="Remove {name}" danger run={() => remove(name)}>
      <p>
        The server of {name} leaves the cluster and stops. It can only join again with an empty data folder.
        {#if name === connection.home}It serves this console, so continue on another member.{/if}
      </p>
    </Action>
  {/if}
{/snippet}

<ul aria-label="Members" style:--others={Math.max(1, others.length)} class={{ alone: others.length === 0 }}>
  {#if !leader}<li class="leader"><div class="member vacant bad">No leader</div></li>{/if}
  {#each status.members as member (member.name)}
    {const { name, address, role, answers, behind, connections, version } = $derived(member)}
    {const isHome = $derived(isOwn && name === connection.home)}
    {const url = $derived(isHome ? undefined : urlOf(member))}
    <li
      aria-label={name}
      class={{ leader: name === leader, first: member === others[0], last: member === others.at(-1) }}
    >
      <div class={['member', { down: !answers }]}>
        <div class="row">
          <strong>
            {#if url}<a href="{url}/{link('cluster')}" title="Open console">{name}</a>{:else}{name}{/if}
          </strong>
          {#if !answers}<span class="badge bad">unreachable</span>
          {:else}<span class="badge {name === leader ? 'good' : 'muted'}">
              {role === 'voter' ? 'follower' : role}
            </span>{/if}
          {#if isHome}<small class="muted">this server</small>{/if}
        </div>
        <small class="muted">{address}{version ? `, ${version}` : ''}</small>
        <div class="row">
          <span class="connections">{connections === undefined ? '' : plural(connections, 'connection')}</span>
          {#if changeable && leader && session.identity?.is_admin}{@render actions(member)}{/if}
        </div>
      </div>
      {#if name !== leader}
        <small
          class={[`link ${toneOf(member)}`, { broken: !answers || !leader }]}
          title="Committed entries that it has not applied"
        >
          lag {count(behind)}
        </small>
      {/if}
    </li>
  {/each}
</ul>

<style>
  ul {
    --wire: 2px solid var(--edge);
    display: grid;
    flex: 1 1 42rem;
    grid-template-columns: minmax(0, 4fr) minmax(0, 5fr);
    max-width: 56rem;
    padding: 0;
  }
  li {
    position: relative;
    display: flex;
    grid-column: 2;
    align-items: center;
    padding-block: 0.3rem;
  }
  .leader {
    grid-area: 1 / 1 / span var(--others);
  }
  /* The leader's line, and the trunk from which the links branch off. */
  ul:not(.alone) .leader::after {
    content: '';
    width: 1.25rem;
    border-top: var(--wire);
  }
  li:not(.leader)::before {
    content: '';
    position: absolute;
    inset: var(--top, 0) auto var(--bottom, 0) 0;
    border-left: var(--wire);
  }
  .first {
    --top: 50%;
  }
  .last {
    --bottom: 50%;
  }
  .link {
    position: relative;
    flex: none;
    order: -1;
    width: 5.5rem;
    border-bottom: 2px solid;
    text-align: center;
    translate: 0 calc(1px - 50%);
  }
  .link::after {
    content: '';
    position: absolute;
    right: -5px;
    bottom: -6px;
    border: 5px solid transparent;
    border-left: 8px solid;
  }
  .broken {
    border-bottom-style: dashed;
  }
  .member {
    display: grid;
    flex: 1;
    gap: 0.15rem;
    min-width: 0;
    padding: 0.5rem 0.75rem;
    border: 1px solid var(--edge);
    border-radius: 0.5rem;
  }
  .leader .member {
    border: 2px solid var(--good);
  }
  li .down,
  li .member.vacant {
    border: 2px dashed var(--bad);
  }
  .vacant {
    place-items: center;
    min-height: 5.5rem;
  }
  .connections {
    margin-right: auto;
  }
  .row {
    gap: 0.15rem 0.4rem;
  }
  .row > :global(button) {
    min-height: 26px;
    padding: 0 0.45rem;
    font-size: 0.8rem;
  }
  @media (width < 62rem) {
    ul {
      display: flex;
      flex-direction: column;
    }
    li {
      margin-left: 0.75rem;
    }
    .leader {
      order: -1;
      margin: 0;
      padding: 0;
    }
    ul:not(.alone) .leader::after {
      display: none;
    }
    .first {
      --top: 0;
    }
    .link {
      width: 4rem;
    }
  }
</style>
