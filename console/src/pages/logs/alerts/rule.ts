import { pairsOf } from '$lib/draft.svelte';
import { labelsText, namesOf, spanOf, spanText } from './text';
import type { Rule } from './types';

export const TYPES = {
  rate: 'Rate: too many records',
  absence: 'Absence: no record',
  pattern: 'Pattern: a pattern appears',
  anomaly: 'Anomaly',
  query: 'LogQL query',
  requests: 'API requests',
  performance: 'Server performance',
};
export const RESOURCES: Record<string, string> = {
  cpu: 'CPU',
  event_loop: 'Event loop',
  memory: 'Memory',
  data: 'Data',
  disk: 'Disk',
  error_rate: 'Error rate',
};
export const METRICS = {
  error_rate: 'Error rate, from 0 to 1',
  p50: 'p50 in ms',
  p95: 'p95 in ms',
  p99: 'p99 in ms',
  count: 'Request count',
};
export const OPERATORS: Record<string, string> = { gt: '>', gte: '≥', lt: '<', lte: '≤', eq: '=', ne: '≠' };

export function condition(rule: Rule): string {
  const { type, threshold, pattern_id, level, filters, group_by } = rule;
  const limit = `${OPERATORS[rule.operator ?? '']} ${threshold}`;
  if (type === 'query') return `${rule.query} ${limit}`;
  if (type === 'performance') {
    const figure = rule.metric === 'all' ? 'any metric' : rule.metric;
    const isOwn = !threshold && !figure?.startsWith('custom.');
    return `${figure} of the server ${isOwn ? 'above its threshold' : limit} ${labelsText(filters)}`.trim();
  }
  const what = {
    rate: `more than ${threshold} ${threshold === 1 ? 'record' : 'records'}`,
    absence: 'no record',
    pattern: pattern_id ? 'a record' : 'an unseen pattern',
    requests: `${rule.metric} of requests ${limit}`,
  }[type];
  return [
    `${what ?? 'an anomaly'} in ${spanText(rule.window_ms ?? 0)}`,
    pattern_id && `of ${pattern_id}`,
    level && level !== 'unknown' && `${level} and above`,
    labelsText(filters),
    group_by?.length && `by ${group_by.join(', ')}`,
  ]
    .filter(Boolean)
    .join(', ');
}

/** What the fields show for a rule, or for one that is being added. */
export function formOf(rule: Partial<Rule> = {}) {
  return {
    id: rule.id ?? '',
    name: rule.name ?? '',
    type: rule.type ?? 'rate',
    pattern_id: rule.pattern_id ?? '',
    level: rule.level === 'unknown' ? '' : (rule.level ?? ''),
    filters: labelsText(rule.filters, '\n'),
    group_by: rule.group_by?.join(', ') ?? '',
    window: spanText(rule.window_ms ?? 300_000),
    // A field for numbers takes only whole ones.
    threshold: String(rule.threshold ?? ''),
    sensitivity: rule.sensitivity ?? 'medium',
    query: rule.query ?? '',
    operator: rule.operator ?? 'gt',
    metric: rule.metric ?? 'error_rate',
    figure: rule.metric ?? 'all',
    min_count: rule.min_count,
    severity: rule.severity ?? 'warning',
    labels: labelsText(rule.labels, '\n'),
    channels: Object.fromEntries(rule.channels?.map((id) => [id, true]) ?? []),
    for: spanText(rule.for_ms ?? 0),
    cooldown: spanText(rule.cooldown_ms ?? 300_000),
    interval: rule.interval_ms ? spanText(rule.interval_ms) : '',
    enabled: rule.enabled ?? true,
  };
}

type RuleForm = ReturnType<typeof formOf>;

/** The server refuses the settings of another type. */
function triggerOf(form: RuleForm): object {
  const { type, query, operator, sensitivity, metric, min_count } = form;
  const threshold = () => {
    if (!form.threshold.trim() || !Number.isFinite(Number(form.threshold)))
      throw new Error("'threshold' must be a number");
    return Number(form.threshold);
  };
  if (type === 'query') return { query, operator, threshold: threshold() };
  if (type === 'performance') {
    // The server takes 0 for the threshold in its settings.
    const limit = form.threshold.trim() ? threshold() : 0;
    return { metric: form.figure.trim(), operator, threshold: limit, filters: pairsOf(form.filters, 'filters') };
  }
  const window_ms = spanOf(form.window, 'window_ms');
  const records = { level: form.level || 'unknown', window_ms };
  if (type === 'anomaly') return { ...records, sensitivity };
  const groups = { filters: pairsOf(form.filters, 'filters'), group_by: namesOf(form.group_by) };
  if (type === 'requests') {
    // A stored minimum that was made for a rate would keep a rule on too few requests from firing.
    const least = metric === 'count' ? 0 : (min_count ?? 1);
    return { ...groups, window_ms, metric, operator, threshold: threshold(), min_count: least };
  }
  return {
    ...records,
    ...groups,
    pattern_id: form.pattern_id.trim(),
    threshold: type === 'rate' ? threshold() : undefined,
  };
}

export function bodyOf(form: RuleForm): object {
  const { type, severity, enabled } = form;
  return {
    ...triggerOf(form),
    type,
    severity,
    enabled,
    name: form.name || form.id || undefined,
    labels: pairsOf(form.labels, 'labels'),
    channels: Object.keys(form.channels).filter((id) => form.channels[id]),
    for_ms: spanOf(form.for, 'for_ms'),
    cooldown_ms: spanOf(form.cooldown, 'cooldown_ms'),
    interval_ms: form.interval ? spanOf(form.interval, 'interval_ms') : undefined,
  };
}
