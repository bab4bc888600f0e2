<!-- @component What a user can do with a completed analysis, and its share links. -->
<script lang="ts">
  import { count, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link } from '$lib/route.svelte';
  import { Action, Copy, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { call, list } from '../api';
  import Export from '../export/Export.svelte';
  import CreateShare from '../share/CreateShare.svelte';
  import type { CreatedShare, Share } from '../share/types';
  import CreateTicket from '../tickets/CreateTicket.svelte';
  import type { Analysis } from './api';

  let { analysis }: { analysis: Analysis } = $props();

  const project = $derived(analysis.project);
  const id = $derived(analysis.id);
  const shares = new Poll((signal) => list<Share>(path`/${project}/share`, { analysis_id: id }, signal), 10_000);
  /** Their addresses are nowhere else. */
  let created = $state.raw<CreatedShare[]>([]);

  const nameOf = (share: Share) => share.name || share.id;
  const columns: Column<Share>[] = [
    { title: 'Share link', text: nameOf },
    { title: 'Status', cell: status, width: 6.5 },
    {
      title: 'Views',
      text: ({ views, max_views }) => count(views) + (max_views ? ` of ${count(max_views)}` : ''),
      width: 6.5,
    },
    { title: 'Password', text: ({ has_password }) => (has_password ? 'yes' : 'no'), width: 6.75 },
    { title: 'Redacted', text: ({ redact }) => (redact ? 'yes' : 'no'), width: 6.75 },
    { title: 'Expires', text: ({ expires_ms }) => second(expires_ms), width: 11.5 },
    { title: 'Created by', text: ({ created_by }) => created_by || '–', width: 7 },
    { title: 'Actions', cell: actions, width: 6.5 },
  ];

  function add(share: CreatedShare) {
    created = [share, ...created];
    void shares.refresh();
  }

  function hide(share: Share) {
    created = created.filter((each) => each.id !== share.id);
  }

  async function revoke(share: Share) {
    await call('DELETE', path`/${project}/share/${share.id}`);
    hide(share);
    void shares.refresh();
    return 'The link is revoked.';
  }
</script>

{#snippet status(share: Share)}
  <span class="badge {share.status === 'active' ? 'good' : 'muted'}">{share.status.replace('_', ' ')}</span>
{/snippet}
{#snippet actions(share: Share)}
  {#if share.status === 'active' || share.status === 'suspended'}
    <Action label="Revoke" title="Revoke {nameOf(share)}" danger run={() => revoke(share)}>
      <p>The link stops working at once. This cannot be undone.</p>
    </Action>
  {/if}
{/snippet}

<div class="row">
  <Export {project} {analysis} />
  <CreateShare {analysis} oncreated={add} />
  <CreateTicket {project} analysis={id} />
  <a href={link('logs', { name: project, tab: 'assistant', analysis: id })}>Ask about it</a>
</div>
{#each created as share (share.id)}
  <div class="banner warn stack" role="alert">
    <p>Copy the link <bdi>{share.name}</bdi> before you leave this page. It is not shown again.</p>
    <div class="row">
      <Copy text={share.url} what="link" />
      <button onclick={() => hide(share)}>Done</button>
    </div>
  </div>
{/each}
<Problem error={shares.error} />
{#if shares.value?.rows.length}
  <Table label="Share links" rows={shares.value.rows} {columns} key={(share) => share.id} lines={4} empty="" />
{/if}
