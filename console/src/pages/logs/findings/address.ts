import { link, route } from '$lib/route.svelte';

export interface Lines {
  q?: string;
  from?: number;
  to?: number;
  pattern?: string | null;
  source?: string | null;
}

export const SENSITIVITY = {
  name: 'sensitivity',
  label: 'Sensitivity',
  options: { low: 'Low: clear cases', '': 'Medium', high: 'High: also weak ones' },
};
export const FURTHER_PROJECTS = { name: 'projects', label: 'Further projects', placeholder: 'ids, with commas' };

/** A link to the search for these lines. */
export function linesLink(project: string, { q, from, to, pattern, source }: Lines): string {
  const range = (from ?? to) === undefined ? { last: 'all' } : { from: from?.toString(), to: to?.toString() };
  const filters = { q, pattern: pattern ?? undefined, source: source ?? undefined };
  return link('logs', { name: project, tab: 'search', ...filters, ...range });
}

/** A parameter of the address that lists names. */
export function names(parameter: string): string[] | undefined {
  return route.get(parameter)?.match(/[^\s,]+/g) ?? undefined;
}
