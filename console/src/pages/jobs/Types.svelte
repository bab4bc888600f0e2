<script lang="ts">
  import { count, duration } from '$lib/format';
  import { call } from '$lib/rest';
  import { link } from '$lib/route.svelte';
  import { Action, Copy, Detail, Field, figure, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { choices, deadLetters, type JobType } from './api';
  import RunJob from './RunJob.svelte';
  import TypeSettings from './TypeSettings.svelte';

  let { rows, onchange }: { rows: JobType[]; onchange: () => void } = $props();

  const form = $state({ type: '', handler: 'worker', url: '', attempts_max: 3 });
  let created = $state.raw<{ type: string; secret?: string }>();

  /** The user's own types come first. */
  const ordered = $derived(rows.toSorted((a, b) => Number(a.handler === 'builtin') - Number(b.handler === 'builtin')));

  const isAvailable = ({ waiting }: JobType) => waiting !== undefined;
  const columns: Column<JobType>[] = [
    { title: 'Type', text: (row) => `${row.type} ${limits(row)}`, cell: named },
    {
      ...figure('Workers', 6, (row) => row.workers_connected),
      href: ({ queue }) => link('queues', { name: queue, tab: 'workers' }),
    },
    { ...figure('Waiting', 6, (row) => row.waiting), href: ({ queue }) => link('queues', { name: queue }) },
    figure('Running', 6, (row) => row.running),
    figure('Completed', 7.5, (row) => row.completed),
    { ...figure('Dead letters', 8, (row) => row.dead_letters), cell: dead },
    { title: 'Actions', cell: actions, width: 14.5 },
  ];

  function limits({ in_flight_max, fairness_in_flight_max, rate_max, rate_period_ms }: JobType): string {
    const rate = `${count(rate_max)}${rate_period_ms === 1000 ? '/s' : ` per ${duration(rate_period_ms)}`}`;
    const perKey = fairness_in_flight_max && `${count(fairness_in_flight_max)} per fairness key`;
    return [in_flight_max && `${count(in_flight_max)} at once`, perKey, rate_max && rate].filter(Boolean).join(', ');
  }

  async function add() {
    const body = { ...form, url: form.handler === 'webhook' ? form.url : undefined };
    created = await call('POST', '/jobs', { body });
    onchange();
    return `The type ${body.type} is added.`;
  }

  async function remove(type: string) {
    await call('DELETE', path`/jobs/${type}`);
    onchange();
    return `The type ${type} is deleted.`;
  }
</script>

{#snippet named(row: JobType)}
  {const { type, handler, paused } = $derived(row)}
  {#if !isAvailable(row)}<span class="badge bad">shard group unavailable</span>{/if}
  {#if paused}<span class="badge warn">paused</span>{/if}
  <a href={link('jobs', { tab: 'runs', type })}>{type}</a>
  {#if handler !== 'worker'}<span class="badge muted">{handler === 'builtin' ? 'built-in' : handler}</span>{/if}
  <small class="muted">{limits(row)}</small>
{/snippet}
{#snippet dead(row: JobType)}
  <a href={deadLetters(row)} class={row.dead_letters ? 'badge bad' : ''}>{count(row.dead_letters)}</a>
{/snippet}
{#snippet actions(jobType: JobType)}
  {const { type, handler, description } = $derived(jobType)}
  {#if isAvailable(jobType)}<RunJob {type} {description} label="Run now" title="Run now: {type}" />{/if}
  {#if isAvailable(jobType) && handler !== 'builtin'}
    <TypeSettings {jobType} {onchange} />
    <Action label="Delete" title="Delete the type {type}" danger run={() => remove(type)}>
      <p>This deletes its queue with all jobs, and its history.</p>
    </Action>
  {/if}
{/snippet}

<div>
  <Action label="Add a type" submit="Add" primary run={add}>
    <Field
      name="type"
      label="Name"
      required
      hint="A hash tag, as in {'{shop}'}mail, places a worker type in the shard of that tag."
      bind:value={form.type}
    />
    <Field
      name="handler"
      label="Handler"
      options={choices(['worker', 'webhook'])}
      hint="Your workers receive from its queue, or the server calls a URL."
      bind:value={form.handler}
    />
    {#if form.handler === 'webhook'}<Field name="url" label="URL" required bind:value={form.url} />{/if}
    <Field name="attempts_max" label="Attempts" type="number" min="1" bind:value={form.attempts_max} />
  </Action>
</div>
<Table
  label="Types"
  rows={ordered}
  {columns}
  key={({ type }) => type}
  empty="No types yet. A type has a queue and a handler."
/>
{#if created?.secret}
  <Detail title="Secret of {created.type}" onclose={() => (created = undefined)}>
    <p>It signs the calls of the webhook, and is shown only this once.</p>
    <div class="row"><Copy text={created.secret} what="secret" /></div>
  </Detail>
{/if}
