<!-- @component The button that creates a silence, for the alert with these labels if they are given. -->
<script lang="ts">
  import { pairsOf } from '$lib/draft.svelte';
  import { second } from '$lib/format';
  import { Action, Field } from '$ui';
  import { call } from '../api';
  import { labelsText, spanOf } from './text';
  import { alertsOf, type Labels } from './types';

  let { project, matchers, onadded }: { project: string; matchers?: Labels; onadded: () => void } = $props();

  const proposed = $derived(labelsText(matchers, '\n'));
  let typed = $derived(proposed);
  let span = $state('1h');
  let comment = $state('');

  async function add() {
    const body = {
      // A value can have blanks at its ends, which the text loses.
      matchers: typed === proposed ? matchers : pairsOf(typed, 'matchers'),
      duration_ms: spanOf(span, 'duration_ms'),
      comment,
    };
    const { ends_ms } = await call<{ ends_ms: number }>('POST', alertsOf(project, 'silences'), { body });
    onadded();
    return `The silence lasts until ${second(ends_ms)}.`;
  }
</script>

<Action label={matchers ? 'Silence' : 'Add a silence'} submit="Silence" primary={!matchers} run={add}>
  <p>Alerts with all these labels still fire, but nobody is notified.</p>
  <Field
    name="matchers"
    label="Labels"
    type="lines"
    placeholder="rule: errors"
    hint="One per line: rule, severity, or a label of a rule or a group. Empty: all alerts of the project."
    bind:value={typed}
  />
  <Field name="duration_ms" label="Duration" required hint="Such as 30m, 2h or 1d." bind:value={span} />
  <Field name="comment" label="Comment" bind:value={comment} />
</Action>
