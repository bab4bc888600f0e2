import type { Component } from 'svelte';
import Alerts from './alerts/Alerts.svelte';
import Analyses from './analyses/Analyses.svelte';
import type { Project } from './api';
import Assistant from './assistant/Assistant.svelte';
import Files from './Files.svelte';
import Anomalies from './findings/Anomalies.svelte';
import Correlations from './findings/Correlations.svelte';
import Timeline from './findings/Timeline.svelte';
import Formats from './formats/Formats.svelte';
import Knowledge from './knowledge/Knowledge.svelte';
import Patterns from './Patterns.svelte';
import Search from './search/Search.svelte';
import Sources from './Sources.svelte';
import Statistics from './Statistics.svelte';
import Tail from './Tail.svelte';
import Tickets from './tickets/Tickets.svelte';

/** What each tab of a project gets. */
export interface TabProps {
  id: string;
  /** Its settings. This is another object after each poll. */
  project: Project;
}

type Tabs = Record<string, { title: string; component: Component<TabProps> }>;

/** The tabs of each task, by their name in the address. */
export const TASKS: Record<string, Tabs> = {
  Explore: {
    tail: { title: 'Live tail', component: Tail },
    search: { title: 'Search', component: Search },
    patterns: { title: 'Patterns', component: Patterns },
  },
  Investigate: {
    anomalies: { title: 'Anomalies', component: Anomalies },
    correlations: { title: 'Correlations', component: Correlations },
    timeline: { title: 'Timeline', component: Timeline },
    analyses: { title: 'Analyses', component: Analyses },
    assistant: { title: 'Assistant', component: Assistant },
  },
  Respond: {
    alerts: { title: 'Alerts', component: Alerts },
    tickets: { title: 'Tickets', component: Tickets },
    knowledge: { title: 'Knowledge', component: Knowledge },
  },
  Ingest: {
    sources: { title: 'Sources', component: Sources },
    files: { title: 'Files', component: Files },
    formats: { title: 'Formats', component: Formats },
    statistics: { title: 'Statistics', component: Statistics },
  },
};

export const TABS: Tabs = Object.assign({}, ...Object.values(TASKS));
