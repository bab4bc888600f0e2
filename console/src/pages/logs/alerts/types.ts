import { path } from 'synap-client';

export type Labels = Record<string, string>;

/** An alert that is active, in the history, or in a dry run. */
export interface Alert {
  status: 'pending' | 'firing' | 'resolved';
  labels: Labels;
  summary: string;
  example: string;
  started_ms: number;
  suppressed: string | null;
  /** The receipt times of the records that a rate or pattern rule has counted. */
  counted?: { from_ms: number; to_ms: number; stream_labels: string[] };
  /** Only an active alert has it. */
  silenced_by?: string[];
}

/** It has only the settings that its type takes. */
export interface Rule {
  id: string;
  name: string;
  type: string;
  severity: string;
  labels: Labels;
  channels: string[];
  enabled: boolean;
  for_ms: number;
  cooldown_ms: number;
  interval_ms: number;
  pattern_id?: string;
  level?: string;
  filters?: Labels;
  group_by?: string[];
  window_ms?: number;
  threshold?: number;
  sensitivity?: string;
  query?: string;
  operator?: string;
  metric?: string;
  min_count?: number;
  state: string;
  groups_omitted: number;
  updated_ms: number;
  last_evaluation_ms?: number;
  last_error?: string;
}

export interface Channel {
  id: string;
  type: string;
  room?: string;
  /** Without its path. */
  url?: string;
  to?: string[];
  /** Without their values. */
  headers?: Record<string, string>;
  attempts_max: number;
  waiting: number;
  dead_letters: number;
  dead_letters_dropped: number;
  last_error?: string;
}

/** Below /api/v1/projects. */
export function alertsOf(project: string, ...parts: string[]): string {
  return path`/${project}/alerts` + parts.map((part) => path`/${part}`).join('');
}
