<!-- @component The rules on the server's figures. They belong to projects, which have the channels. -->
<script lang="ts">
  import { Poll } from '$lib/poll.svelte';
  import { list } from '$lib/rest';
  import { link } from '$lib/route.svelte';
  import { Problem, Table, type Column } from '$ui';
  import { condition } from '../logs/alerts/rule';
  import Status from '../logs/alerts/Status.svelte';
  import { alertsOf, type Rule } from '../logs/alerts/types';

  type Row = Rule & { project: string };

  const PROJECTS_MAX = 50;
  const found = new Poll(async (signal) => {
    const projects = await list<{ id: string }>('/projects', { limit: PROJECTS_MAX }, signal);
    const rules: Row[] = [];
    for (const { id: project } of projects.rows) {
      const { rows } = await list<Rule>(`/projects${alertsOf(project, 'rules')}`, {}, signal);
      rules.push(...rows.filter(({ type }) => type === 'performance').map((rule) => ({ ...rule, project })));
    }
    return { ...projects, rules };
  }, 10_000);

  const to = (name: string, view: string) => link('logs', { name, tab: 'alerts', view });
  const columns: Column<Row>[] = [
    { title: 'Rule', text: (row) => row.name || row.id, href: (row) => to(row.project, 'rules'), width: 12 },
    { title: 'State', cell: status, width: 7 },
    { title: 'Condition', text: condition },
    { title: 'Alerts of', text: (row) => row.project, href: (row) => to(row.project, 'firing'), width: 12 },
  ];
</script>

{#snippet status(row: Row)}<Status status={row.state} />{/snippet}

<p>
  A rule of the kind <em>Server performance</em> notifies the channels of its project.
  {#each found.value?.rows.slice(0, 1) ?? [] as { id } (id)}
    <a href={to(id, 'rules')}>Add one to {id}</a>, or to <a href={link('logs')}>another project</a>.
  {:else}
    First <a href={link('logs')}>create a project</a>.
  {/each}
</p>
<Problem error={found.error} />
<Table
  label="Rules"
  rows={found.value?.rules}
  {columns}
  key={(row) => `${row.project}/${row.id}`}
  empty="No rule watches the server."
/>
{#if found.value?.cut}<p class="muted">Only the first {PROJECTS_MAX} projects are searched.</p>{/if}
