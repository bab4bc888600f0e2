<!-- @component Parses the start of a file in a worker of the browser, with the server's own parser. -->
<script lang="ts">
  import { bytes, count, plural } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Facts, Problem } from '$ui';
  import { summary, type Counts, type Entry } from '../api';
  import Entries from '../Entries.svelte';
  import { formatsLink, formatsOf } from '../formats/api';
  import { BYTES_MAX, LINES_MAX, type Outcome, type Part, type Question } from './messages';

  let { project, file, encoding, zone }: { project: string; file: File; encoding: string; zone: string } = $props();

  const UNTIMED_SHARE_MAX = 0.1;
  const formats = new Poll((signal) => formatsOf(project, signal), Infinity);

  let result = $state.raw<Outcome & { entries: Entry[] }>();

  $effect(() => {
    if (!formats.value && !formats.error) return;
    const worker = new Worker(new URL('./parser-worker.ts', import.meta.url), { type: 'module' });
    const entries: Entry[] = [];
    const end = (outcome: Outcome) => {
      result = { ...outcome, entries };
      worker.terminate();
    };
    result = undefined;
    worker.onmessage = ({ data }: MessageEvent<Part>) => {
      entries.push(...data.entries);
      if (data.outcome) end(data.outcome);
    };
    worker.onerror = ({ message }) =>
      end({ isWhole: false, cutLines: 0, failure: message || 'the parser was not loaded' });
    worker.postMessage({ file, encoding, zone, formats: formats.value } satisfies Question);
    return () => worker.terminate();
  });

  function tally(entries: Entry[], field: 'format' | 'level'): string {
    const counts: Counts = {};
    for (const entry of entries) counts[entry[field]] = (counts[entry[field]] ?? 0) + 1;
    return summary(counts);
  }
</script>

<Problem error={formats.error} />
{#if !result}
  <p role="status">Parsing…</p>
{:else}
  {const { entries, isWhole, cutLines, untimedEntries: untimed = 0, invalidLines = 0, failure } = $derived(result)}
  {const lines = $derived(entries.reduce((sum, entry) => sum + entry.lines, 0))}
  {#if failure}
    <Problem error="{entries.length > 0 ? 'The preview ends early' : 'There is no preview'}: {failure}." />
  {:else if !isWhole}
    <p class="banner warn">
      This is only the start of the file: a preview reads at most {plural(LINES_MAX, 'line')} and {bytes(BYTES_MAX)}.
      The upload sends all of it.
    </p>
  {/if}
  {#if invalidLines > 0}
    <p class="banner warn">Invalid text was found in {plural(invalidLines, 'line')}. Set the encoding of the file.</p>
  {/if}
  {#if untimed > entries.length * UNTIMED_SHARE_MAX}
    <p class="banner warn">
      No time was found in {count(untimed)} of {plural(entries.length, 'entry', 'entries')}. If the file has times,
      <a href={formatsLink(project)}>add its format</a> before you upload it.
    </p>
  {/if}
  {#if cutLines > 0}<p class="banner warn">The last entry of the export breaks off.</p>{/if}
  {#if entries.length > 0}
    <Facts
      facts={[
        { name: 'Parsed', value: `${plural(lines, 'line')} in ${plural(entries.length, 'entry', 'entries')}` },
        { name: 'Formats', value: tally(entries, 'format') },
        { name: 'Levels', value: tally(entries, 'level') },
        { name: 'Times without a zone', value: zone, note: "from the project's settings" },
      ]}
    />
    <Entries
      label="Entries"
      rows={entries}
      column={{ title: 'Format', text: ({ format }) => format, width: 7 }}
      empty=""
    />
  {:else if !failure}
    <p>No line ends in this part of the file.</p>
  {/if}
{/if}
