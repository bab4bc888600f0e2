<!-- @component Starts a job of a type, and opens its run. -->
<script lang="ts">
  import { indented } from '$lib/bytes';
  import { Action, Field } from '$ui';
  import { path, stringifyJson } from 'synap-client';
  import { payloadOf, start } from './api';

  interface Props {
    type: string;
    label: string;
    title?: string;
    description?: string;
    primary?: boolean;
    /** The job that the new one is a copy of. */
    original?: { payload?: unknown; correlation_id?: string };
  }
  let { type, description, original, ...button }: Props = $props();

  let payload = $state('');

  function fill() {
    const text = original?.payload === undefined ? '' : stringifyJson(original.payload);
    payload = indented(text) ?? text;
  }

  const run = () =>
    start(path`/jobs/${type}`, { payload: payloadOf(payload), correlation_id: original?.correlation_id });
</script>

<Action {...button} submit="Run now" onopen={fill} {run}>
  {#if description}<p>{description}</p>{/if}
  <Field name="payload" label="Payload" type="lines" hint="JSON; it can be empty." bind:value={payload} />
</Action>
