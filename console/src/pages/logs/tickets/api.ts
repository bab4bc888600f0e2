import { link } from '$lib/route.svelte';
import { path } from 'synap-client';

export interface Ticket {
  id: string;
  title: string;
  description: string;
  severity: string;
  status: string;
  /** Empty if none is linked. */
  analysis: string;
  author: string;
  created_ms: number;
  updated_ms: number;
}

/** A pattern or a finding. Times are in ISO 8601. */
export interface Row extends Record<string, unknown> {
  pattern_id?: string;
  template?: string;
  severity?: string;
  example?: string;
  explanation?: string;
}

/** The parts of the evidence, by their names in it. */
export const PARTS = {
  linked_patterns: 'Linked patterns',
  problems: 'Problems',
  anomalies: 'Anomalies',
  correlations: 'Correlations',
  bottlenecks: 'Bottlenecks',
  other_patterns: 'Other patterns',
};
export type Part = keyof typeof PARTS;

export type Evidence = Partial<Record<Part, Row[]>> & {
  withheld?: boolean;
  records?: number;
  errors?: number;
  omitted?: Partial<Record<Part, number>>;
};

export const STATUSES: Record<string, string> = {
  open: 'open',
  in_progress: 'in progress',
  resolved: 'resolved',
  closed: 'closed',
};
export const SEVERITIES = { low: 'low', medium: 'medium', high: 'high', critical: 'critical' };

export function ticketsOf(project: string, id?: string): string {
  return path`/${project}/mcp/tickets` + (id ? path`/${id}` : '');
}

export function ticketLink(project: string, ticket?: string): string {
  return link('logs', { name: project, tab: 'tickets', ticket });
}
