<!-- @component The field for a number among the settings of a queue. -->
<script lang="ts" module>
  interface Described {
    label: string;
    hint: string;
    min?: number;
    max?: number;
  }

  const INT_MAX = 2 ** 31 - 1;
  export const MILLIS_MAX = 100 * 366 * 86_400_000;
  const millis = (label: string, hint: string, min = 0) => ({ label: `${label} (ms)`, hint, min, max: MILLIS_MAX });

  export const SETTINGS = {
    Delivery: {
      lease_ms: millis('Lease', 'The time that a consumer has for a message.', 1),
      max_deliveries: {
        label: 'Max deliveries',
        hint: 'After this many failed deliveries a message becomes a dead letter.',
        min: 1,
        max: 65_535,
      },
      backoff_min_ms: millis('First backoff', 'The delay after a failed delivery. It doubles each time.'),
      backoff_max_ms: millis('Longest backoff', 'The backoff grows up to this.'),
      prefetch: { label: 'Prefetch', hint: 'The maximum in-flight messages per consumer; 0: no limit.', max: INT_MAX },
      default_priority: { label: 'Default priority', hint: '9 is delivered first, 0 last.', max: 9 },
      fairness_every: {
        label: 'Priority fairness',
        hint: 'Every Nth delivery takes the lowest priority; 0: never.',
        max: INT_MAX,
      },
    },
    'Limits across all workers': {
      in_flight_max: {
        label: 'Max in flight',
        hint: 'How many messages all workers together may hold; 0: no limit.',
        max: INT_MAX,
      },
      fairness_in_flight_max: {
        label: 'In flight per fairness key',
        hint: 'How many of them may have the same fairness key, such as a tenant; 0: no limit.',
        max: INT_MAX,
      },
      rate_max: { label: 'Rate limit', hint: 'The most deliveries in any rate period; 0: no limit.', max: INT_MAX },
      rate_period_ms: millis('Rate period', 'The period of the rate limit.', 1),
    },
    'Size and retention': {
      message_ttl_ms: millis('TTL', 'An older message becomes a dead letter; 0: no limit.'),
      dedup_window_ms: millis('Deduplication window', 'How long a deduplication id is remembered.'),
      dead_letters_max: {
        label: 'Max dead letters',
        hint: `The oldest are deleted first. 0 keeps none; ${INT_MAX}: no limit.`,
        max: INT_MAX,
      },
      dead_letter_retention_ms: millis('Dead letter retention', 'Older ones are deleted; 0: no limit.'),
      max_depth: { label: 'Max depth', hint: '0: no limit.' },
      max_bytes: { label: 'Max bytes', hint: '0: no limit.' },
    },
  } satisfies Record<string, Record<string, Described>>;
</script>

<script lang="ts" generics="Value extends string | number | undefined">
  import { duration } from '$lib/format';
  import { Field } from '$ui';

  let { name, value = $bindable(), hint, min = 0, ...rest }: Described & { name: string; value: Value } = $props();
  const readable = $derived(name.endsWith('_ms') && Number(value) ? `${duration(Number(value))}. ` : '');
</script>

<Field {name} {min} {...rest} type="number" required hint={readable + hint} bind:value />
