<script lang="ts">
  import { second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { call, list } from '$lib/rest';
  import { link } from '$lib/route.svelte';
  import { Action, Cut, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { start, type JobType, type Schedule } from './api';
  import ScheduleForm from './ScheduleForm.svelte';

  let { types }: { types: JobType[] } = $props();

  const schedules = new Poll((signal) => list<Schedule>('/jobs/schedules', {}, signal));
  /** Without a schedule, the form adds one. */
  let editing = $state.raw<{ schedule?: Schedule }>();

  const columns: Column<Schedule>[] = [
    { title: 'Schedule', text: ({ id, type }) => (id === type ? id : `${id}, of the type ${type}`), cell: named },
    { title: 'Cron expression', text: ({ cron, time_zone }) => `${cron} (${time_zone})` },
    { title: 'Next run', text: (row) => (row.paused ? 'paused' : second(row.next_ms)), width: 11.5 },
    { title: 'Overlap', text: overlap, width: 10.5 },
    { title: 'Actions', cell: actions, width: 20.5 },
  ];

  function overlap({ overlap = 'allow', last_skipped_ms }: Schedule): string {
    return overlap === 'skip' && last_skipped_ms ? `skipped ${second(last_skipped_ms).slice(5, 16)}` : overlap;
  }

  async function change(method: string, route: string, done: string) {
    await call(method, route);
    await schedules.refresh();
    return `The schedule is ${done}.`;
  }
</script>

{#snippet named({ id, type }: Schedule)}
  <a href={link('jobs', { tab: 'runs', schedule: id })}>{id}</a>
  {#if id !== type}<small class="muted">{type}</small>{/if}
{/snippet}
{#snippet actions(schedule: Schedule)}
  {const { id, paused } = $derived(schedule)}
  {const own = $derived(path`/jobs/schedules/${id}`)}
  {const [label, verb] = $derived(paused ? ['Resume', 'resume'] : ['Pause', 'pause'])}
  <Action label="Run now" title="Run now: {id}" run={() => start(own)}>
    <p>This publishes a job in addition to the scheduled runs.</p>
  </Action>
  <Action {label} title="{label} {id}" run={() => change('POST', `${own}/${verb}`, `${verb}d`)} />
  <button aria-label="Edit {id}" onclick={() => (editing = { schedule })}>Edit</button>
  {#if !types.some(({ type, handler }) => type === id && handler === 'builtin')}
    <Action label="Delete" title="Delete the schedule {id}" danger run={() => change('DELETE', own, 'deleted')}>
      <p>The jobs that it has published stay.</p>
    </Action>{/if}
{/snippet}

<div><button class="primary" onclick={() => (editing = {})}>Add a schedule</button></div>
<Problem error={schedules.error} />
{#each schedules.value?.rows ?? [] as { id, last_error } (id)}
  {#if last_error}<p class="banner warn">The schedule {id} cannot publish: {last_error}</p>{/if}
{/each}
<Table
  label="Schedules"
  rows={schedules.value?.rows}
  {columns}
  key={({ id }) => id}
  selected={({ id }) => id === editing?.schedule?.id}
  empty="No schedules yet. A schedule publishes jobs by a cron expression."
/>
<Cut list={schedules.value} />
{#if editing}
  {#key editing}
    <ScheduleForm
      types={types.map(({ type }) => type)}
      schedule={editing.schedule}
      onsaved={schedules.refresh}
      onclose={() => (editing = undefined)}
    />
  {/key}
{/if}
