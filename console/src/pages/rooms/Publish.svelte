<script lang="ts">
  import { message } from '$lib/format';
  import { Action, Field } from '$ui';
  import { parseJson } from 'synap-client';
  import { ask } from './api';

  let { to, ondone }: { to: { room: string } | { topic: string }; ondone: () => void } = $props();

  let event = $state('');
  let data = $state('');
  let form = $state('json');
  let key = $state('');
  let correlation = $state('');
  let cause = $state('');

  /** Keeps the digits of each number. Older browsers keep only those of integers. */
  function exact(text: string): unknown {
    const { rawJSON } = JSON as { rawJSON?: (digits?: string) => unknown };
    if (!rawJSON) return parseJson(text);
    return JSON.parse(text, (_, value: unknown, found?: { source: string }) =>
      typeof value === 'number' ? rawJSON(found?.source) : value,
    );
  }

  function payload(): unknown {
    try {
      return form === 'json' ? exact(data) : data;
    } catch (error) {
      throw new Error(`'data' is not JSON: ${message(error)}`);
    }
  }

  async function run() {
    const { offset, partition_id } = await ask<{ offset: number; partition_id?: number }>(
      'room' in to ? 'stream.publish' : 'topic.publish',
      {
        ...to,
        event,
        data: payload(),
        key: key || undefined,
        metadata: { correlation_id: correlation || undefined, causation_id: cause || undefined },
      },
    );
    ondone();
    return `The event has the offset ${offset}${partition_id === undefined ? '' : ` in partition ${partition_id}`}.`;
  }
</script>

<Action label="Publish" title="Publish an event" primary {run}>
  <Field name="event" label="Type" required bind:value={event} />
  <Field
    name="data"
    label="Data"
    type="lines"
    required={form === 'json'}
    placeholder={'{"total": 12}'}
    bind:value={data}
  />
  <Field name="data_form" label="Data format" options={{ json: 'JSON', text: 'text' }} bind:value={form} />
  <Field name="key" label="Key" placeholder="optional" bind:value={key} />
  <Field name="correlation_id" label="Correlation id" placeholder="optional" bind:value={correlation} />
  <Field name="causation_id" label="Causation id" placeholder="optional" bind:value={cause} />
</Action>
