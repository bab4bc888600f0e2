package io.synap.server.config;

import java.util.List;

/** The section {@code jobs}. */
@ConfigSection("Jobs and their schedules.")
public record JobsConfig(
        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [hooks.example.com, 10.0.0.7:8080]",
                about = "Hosts that the webhooks of jobs may call; [] allows none.")
        List<String> webhookHosts,

        @Setting(
                value = "5000",
                range = "1..20000",
                about = "Jobs of one type that have not ended; applies when a type is created or changed.")
        int waitingMax,

        @Setting(
                value = "1000",
                range = "1..10000",
                about = "Ended jobs of one type that the history keeps, and as many dead ones.")
        int historyMax,

        @Setting(
                value = "false",
                about = "Whether the default schedules are paused, unless they were changed or have run.")
        boolean defaultsPaused) {}
