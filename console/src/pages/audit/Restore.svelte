<!-- @component The command that restores the moment before an event, or the reason why this server cannot. -->
<script lang="ts">
  import { zonedTime } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { call } from '$lib/rest';
  import { Copy, Problem } from '$ui';

  interface Undo {
    earliest_ms?: number;
    data_folder?: string;
  }

  let { until, isSharded }: { until: number; isSharded: boolean } = $props();

  const info = new Poll((signal) => call<{ undo?: Undo }>('GET', '/info', { signal }), 5000);
  const { earliest_ms, data_folder = '' } = $derived(info.value?.undo ?? {});

  const shellWord = (text: string) => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
  const sources = $derived(shellWord(data_folder) + (isSharded ? ' FOLDERS_OF_OTHER_GROUPS' : ''));
</script>

<Problem error={info.error} />
{#if earliest_ms !== undefined && until >= earliest_ms}
  <p>
    To fill a new folder with the data as it was before this event, run this on the server's machine.
    {#if isSharded}Add the data folder of one member of each other shard group.{/if}
  </p>
  <div class="row">
    <Copy text="synap restore {sources} --until '{zonedTime(until)}' --data before" what="command" />
  </div>
  <p class="muted">Then <code>synap import folder before</code> copies keys, queues or rooms back.</p>
{:else if info.value}
  <p class="banner warn">
    The moment before this event, {zonedTime(until)}, is outside the undo window.
    {earliest_ms === undefined ? 'This server has none.' : `It begins at ${zonedTime(earliest_ms)}.`}
    Only a backup can have the data.
  </p>
{/if}
