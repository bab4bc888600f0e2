<!-- @component Records a profile. Leaving the page ends the recording. -->
<script lang="ts">
  import { duration, plural } from '$lib/format';
  import { call } from '$lib/rest';
  import { Action, Field, figure, Form, Table, type Column } from '$ui';
  import { onDestroy } from 'svelte';
  import { spanOf } from '../logs/alerts/text';
  import { inPercent, saveAs } from './api';

  type Method = { method: string; self_percent: number; total_percent: number };
  type Profile = { samples: number; duration_ms: number; methods: Method[]; flame_graph: string };

  const left = new AbortController();
  onDestroy(() => left.abort());
  const events = { java: 'Java code', cpu: 'CPU time (experimental)', alloc: 'Allocations' };
  let time = $state('30s');
  let event = $state('java');
  let note = $state('');
  let profile = $state.raw<Profile>();

  const columns: Column<Method>[] = [
    figure('Self', 6, (row) => row.self_percent, inPercent),
    figure('Total', 6, (row) => row.total_percent, inPercent),
    { title: 'Method', text: (row) => row.method, mono: true },
  ];

  async function record() {
    const duration_ms = spanOf(time, 'duration_ms');
    note = `Recording for ${duration(duration_ms)}…`;
    profile = undefined;
    try {
      const options = { query: { duration_ms, event }, timeoutMs: duration_ms + 60_000, signal: left.signal };
      profile = await call<Profile>('POST', '/profile', options);
    } finally {
      note = profile ? `${plural(profile.samples, 'sample')} in ${duration(profile.duration_ms)}.` : '';
    }
  }
</script>

<Form submit="Record" inline run={record}>
  <Field name="duration_ms" label="Duration" required bind:value={time} />
  <Field name="event" label="Event" options={events} bind:value={event} />
</Form>
<p class="muted" aria-live="polite">
  {note || 'A profile shows where this server spends its time. Record it under load.'}
</p>
{#if profile}
  {const page = $derived(profile.flame_graph)}
  <div class="row"><Action label="Save the flame graph" primary run={() => saveAs(page, 'profile.html')} /></div>
  <Table label="Methods" rows={profile.methods} {columns} key={(row) => row.method} empty="The server was idle." />
{/if}
