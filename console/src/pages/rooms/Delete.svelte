<script lang="ts">
  import { route } from '$lib/route.svelte';
  import { Action, Field } from '$ui';
  import { ask } from './api';

  interface Props {
    /** Such as "the room orders". */
    what: string;
    /** What is lost with it. */
    along: string;
    command: string;
    args: Record<string, string>;
    /** The view to show afterwards. */
    then: string;
    internal?: boolean;
  }
  let { what, along, command, args, then, internal = false }: Props = $props();
  let force = $state(false);

  async function run() {
    const done = `Deleted ${what}.`;
    await ask(command, force ? { ...args, force } : args);
    route.go(then);
    return done;
  }
</script>

<Action label="Delete" title="Delete {what}" danger {run} onopen={() => (force = false)}>
  <p>Delete {what} with {along}? This cannot be undone.</p>
  {#if internal}
    <Field name="force" type="checkbox" label="Force: the server keeps its own data here" required bind:value={force} />
  {/if}
</Action>
