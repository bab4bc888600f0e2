<script lang="ts">
  import { count } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Action, Field, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { call, list } from '../api';
  import { searchLink, type Query } from './query';

  interface Saved {
    id: string;
    name: string;
    description: string;
    query: Query;
  }

  let { project, query }: { project: string; query: Query } = $props();

  const all = $derived(path`/${project}/saved-searches`);
  const saved = new Poll((signal) => list<Saved>(all, {}, signal), 30_000);
  let form = $state({ id: '', description: '' });

  const columns: Column<Saved>[] = [
    { title: 'Name', text: ({ id, name }) => name || id, href: (row) => searchLink(project, row.query), width: 12 },
    { title: 'Query', text: (row) => String(row.query.q ?? ''), mono: true },
    { title: 'Description', text: ({ description }) => description },
    { title: 'Actions', cell: actions, width: 6.5 },
  ];

  async function save() {
    const { id } = await call<Saved>('POST', all, { body: { ...form, query } });
    form = { id: '', description: '' };
    saved.refresh();
    return `The search ${id} is saved.`;
  }

  async function remove(id: string) {
    await call('DELETE', all + path`/${id}`);
    saved.refresh();
    return `The search ${id} is deleted.`;
  }
</script>

{#snippet actions({ id }: Saved)}
  <Action label="Delete" title="Delete the search {id}" danger run={() => remove(id)}>
    <p>It is deleted for all users of the project.</p>
  </Action>
{/snippet}

<Problem error={saved.error} />
<details>
  <summary>Saved searches ({count(saved.value?.rows.length)})</summary>
  <div class="stack">
    <Table
      label="Saved searches"
      rows={saved.value?.rows}
      {columns}
      lines={6}
      key={({ id }) => id}
      empty="No search is saved yet."
    />
    <div>
      <Action label="Save this search" submit="Save" run={save}>
        <p>All users of the project see it, with its query, its filters and its range.</p>
        <Field name="id" label="Id" required placeholder="slow-payments" bind:value={form.id} />
        <Field name="description" label="Description" bind:value={form.description} />
      </Action>
    </div>
  </div>
</details>

<style>
  .stack {
    gap: 0.5rem;
    margin-top: 0.5rem;
  }
</style>
