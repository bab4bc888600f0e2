<script lang="ts">
  import { second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Facts, Field, Problem } from '$ui';
  import { analysisLink } from '../analyses/api';
  import { call } from '../api';
  import Severity from '../classes/Severity.svelte';
  import { SEVERITIES, STATUSES, ticketsOf, type Evidence as Copied, type Ticket } from './api';
  import Evidence from './Evidence.svelte';

  let { project, id }: { project: string; id: string } = $props();

  const shown = new Poll(
    (signal) => call<Ticket & { evidence: Copied }>('GET', ticketsOf(project, id), { signal }),
    15_000,
  );
  const all = $derived(route.with({ ticket: undefined }));
  /** Only what the user has chosen is sent, so that the change of another user stays. */
  let changes = $state<{ status?: string; severity?: string }>({});

  async function change() {
    if (!changes.status && !changes.severity) return;
    await call('PATCH', ticketsOf(project, id), { body: changes });
    await shown.refresh();
    return 'The ticket is changed.';
  }

  async function remove() {
    await call('DELETE', ticketsOf(project, id));
    route.go(all);
    return 'The ticket is deleted.';
  }
</script>

<div><a href={all}>All tickets</a></div>
<Problem error={shown.error} />
{#if shown.value}
  {const { title, description, status, severity, author, analysis, created_ms, updated_ms, evidence } = $derived(
    shown.value,
  )}
  <div class="row">
    <h2><bdi>{title}</bdi></h2>
    <span class="badge {status === 'resolved' ? 'good' : 'muted'}">{STATUSES[status]}</span>
    <span class="last"><Severity {severity} /></span>
    <Action
      label="Change"
      title="Change the status or severity"
      submit="Save"
      run={change}
      onopen={() => (changes = {})}
    >
      <Field
        name="status"
        label="Status"
        options={STATUSES}
        bind:value={() => changes.status ?? status, (chosen) => (changes.status = chosen)}
      />
      <Field
        name="severity"
        label="Severity"
        options={SEVERITIES}
        bind:value={() => changes.severity ?? severity, (chosen) => (changes.severity = chosen)}
      />
    </Action>
    <Action label="Delete" title="Delete the ticket" danger run={remove}>
      <p>This removes the ticket and its evidence, and cannot be undone. To keep them, close the ticket.</p>
    </Action>
  </div>
  {#if description}<p class="card text">{description}</p>{/if}
  <Facts
    facts={[
      { name: 'Created', value: second(created_ms), note: author && `by ${author}` },
      { name: 'Changed', value: second(updated_ms) },
      ...(analysis ? [{ name: 'Analysis', value: analysis, href: analysisLink(project, analysis) }] : []),
    ]}
  />
  <Evidence {project} {evidence} />
{/if}

<style>
  .last {
    margin-right: auto;
  }
  .text {
    white-space: pre-wrap;
  }
</style>
