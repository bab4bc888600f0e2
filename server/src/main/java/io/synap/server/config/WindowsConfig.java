package io.synap.server.config;

/** The section {@code monitor.windows}. */
@ConfigSection("Aggregation windows of request records; see docs/guides/api-monitoring/metrics.md.")
public record WindowsConfig(
        @Setting(
                value = "10",
                range = "1..30",
                about = "Minutes for which a window stays open; a later record counts in the oldest open window.")
        int graceMinutes,

        @Setting(
                value = "500",
                range = "1..5000",
                about = "Endpoints in a window of a project; those with the fewest requests count as (other).")
        int endpointsMax,

        @Setting(value = "2", range = "1..36500", about = "Retention of one-minute windows in days.")
        int minuteDays,

        @Setting(value = "35", range = "1..36500", about = "Retention of one-hour windows in days.")
        int hourDays,

        @Setting(value = "400", range = "1..36500", about = "Retention of one-day windows in days.")
        int dayDays,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Maximum size of a project's one-minute windows.")
        long minuteBytes,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Maximum size of a project's one-hour windows.")
        long hourBytes,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Maximum size of a project's one-day windows.")
        long dayBytes) {}
