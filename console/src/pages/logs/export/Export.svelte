<!-- @component The button that exports an analysis, or the records of a search. -->
<script lang="ts">
  import { plural } from '$lib/format';
  import { Action, Field } from '$ui';
  import { path, SynapError } from 'synap-client';
  import { untrack } from 'svelte';
  import type { Analysis } from '../analyses/api';
  import { ends, type TimeRange } from '../range';
  import type { Query } from '../search/query';
  import { save } from './save';

  let { project, analysis, search = {} }: { project: string; analysis?: Analysis; search?: Query } = $props();

  const TABLES = 'patterns anomalies correlations bottlenecks timeline levels classes suggestions'.split(' ');
  const formats = $derived<Record<string, string>>(
    analysis
      ? { html: 'HTML: the report in one file', json: 'JSON: the whole result', csv: 'CSV: one table' }
      : { csv: 'CSV', json: 'JSON', jsonl: 'JSON lines' },
  );
  const tables = $derived(analysis?.kind === 'room' ? TABLES : ['records', ...TABLES]);

  let format = $state(untrack(() => (analysis ? 'html' : 'csv')));
  let table = $state(untrack(() => tables[0]));
  let dialect = $state('');
  let redact = $state(false);
  let expired = $state(false);
  let partial = $state(false);
  let busy = $state(false);
  let running: AbortController | undefined;

  function selection(): Query {
    if (analysis) return format === 'csv' ? { table, partial: String(partial) } : {};
    const { mode, order, patterns, last_ms, ...filters } = search;
    return { ...filters, ...ends(search as TimeRange) };
  }

  async function run() {
    const query = {
      ...selection(),
      redact: String(redact),
      ...(format === 'csv' && dialect ? { excel: 'true', delimiter: dialect } : {}),
    };
    const of = analysis ? path`/${project}/analyses/${analysis.id}` : path`/${project}`;
    running = new AbortController();
    busy = true;
    try {
      const { name, missing } = await save(`${of}/export/${format}`, query, running.signal);
      return `${name} is downloaded${missing ? `, without ${plural(missing, 'record')} that the server no longer has` : ''}.`;
    } catch (error) {
      expired ||= error instanceof SynapError && error.code === 'RECORDS_EXPIRED';
      throw error;
    } finally {
      busy = false;
    }
  }
</script>

<Action label="Export" title={analysis ? 'Export the analysis' : 'Export the records'} submit="Download" {run}>
  {#if !analysis}<p>The file has all records that match, in the order of their receipt.</p>{/if}
  <Field name="format" label="Format" options={formats} bind:value={format} />
  {#if format === 'csv'}
    {#if analysis}
      <Field
        name="table_name"
        label="Table"
        options={Object.fromEntries(tables.map((each) => [each, each]))}
        bind:value={table}
      />
    {/if}
    <Field
      name="delimiter"
      label="CSV dialect"
      options={{ '': 'Standard', comma: 'Excel, with commas', semicolon: 'Excel, with semicolons' }}
      bind:value={dialect}
    />
    {#if expired && table === 'records'}
      <Field name="partial" label="Export the remaining records" type="checkbox" bind:value={partial} />
    {/if}
  {/if}
  <Field
    name="redact"
    label="Redact secrets and personal data"
    type="checkbox"
    hint="Rules find them, so read the file before you pass it on."
    bind:value={redact}
  />
  <p class="muted" hidden={!busy} {@attach () => () => running?.abort()}>
    The export is running. Closing this dialog cancels it.
  </p>
</Action>
