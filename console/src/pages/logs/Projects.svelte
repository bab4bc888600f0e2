<script lang="ts">
  import { bytes, duration } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { Action, Cut, Heading, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { call, list, type Project } from './api';
  import Filter from './Filter.svelte';
  import Settings from './Settings.svelte';

  const search = $derived(route.get('search'));
  const deleted = $derived(route.get('deleted'));
  const projects = new Poll((signal) => list<Project>('', { search, deleted }, signal), 5000);

  const page = ({ id }: Project) => link('logs', { name: id });
  const columns: Column<Project>[] = $derived([
    { title: 'Project', text: ({ id }) => id, href: deleted ? undefined : page, sort: ({ id }) => id, width: 12 },
    { title: 'Name', text: ({ name }) => name, sort: ({ name }) => name, width: 12 },
    { title: 'Description', text: ({ description }) => description },
    deleted ? { title: 'Actions', cell: actions, width: 13 } : { title: 'Retention', text: retention, width: 11 },
  ]);

  function retention({ retention_ms: age, retention_bytes: size }: Project): string {
    return [age && duration(age), size && bytes(size)].filter(Boolean).join(', ') || 'no limit';
  }

  async function restore(id: string) {
    await call('POST', path`/${id}/restore`);
    projects.refresh();
    return `The project ${id} is restored.`;
  }

  async function remove(id: string) {
    await call('DELETE', path`/${id}`, { query: { hard: true } });
    projects.refresh();
    return `The project ${id} is removed.`;
  }
</script>

{#snippet actions({ id }: Project)}
  <Action label="Restore" title="Restore {id}" run={() => restore(id)} />
  <Action label="Remove" title="Remove {id}" danger run={() => remove(id)}>
    <p>This removes the records, patterns, sources and files of the project. It cannot be undone.</p>
  </Action>
{/snippet}

<Heading title="Logs"><Settings onsaved={(project) => route.go(page(project))} /></Heading>
<Filter
  fields={[
    { name: 'search', label: 'Search' },
    { name: 'deleted', label: 'Show', options: { '': 'Projects', true: 'Deleted projects' } },
  ]}
/>
<Problem error={projects.error} />
<Table
  label="Projects"
  rows={projects.value?.rows}
  {columns}
  key={({ id }) => id}
  empty={search || deleted
    ? 'No project matches.'
    : 'A project holds logs that belong together. Create one, and then upload a file or add a source.'}
/>
<Cut list={projects.value} advice="Search to find more." />
