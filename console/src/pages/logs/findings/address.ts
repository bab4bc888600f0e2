import { route } from '$lib/route.svelte';
import { searchLink } from '../search/query';

export interface Lines {
  trace_id?: string;
  from?: number;
  to?: number;
  pattern?: string | null;
  source?: string | null;
}

export const SENSITIVITY = {
  name: 'sensitivity',
  label: 'Sensitivity',
  options: { low: 'Low: only clear cases', '': 'Medium', high: 'High: weak cases too' },
};
export const FURTHER_PROJECTS = { name: 'projects', label: 'Other projects', placeholder: 'comma-separated ids' };

/** A link to the search for these lines. */
export function linesLink(project: string, { pattern, source, ...rest }: Lines): string {
  return searchLink(project, { ...rest, pattern_id: pattern ?? undefined, source: source ?? undefined });
}

/** A parameter of the address that lists names. */
export function names(parameter: string): string[] | undefined {
  return route.get(parameter)?.match(/[^\s,]+/g) ?? undefined;
}
