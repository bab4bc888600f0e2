package io.synap.server.config;

/** The section {@code monitor.windows}. */
@ConfigSection("The windows into which the records are folded; see docs/guides/api-monitoring/metrics.md.")
public record WindowsConfig(
        @Setting(value = "10", range = "1..30", about = "Minutes after its start for which a request still counts.")
        int graceMinutes,

        @Setting(
                value = "500",
                range = "1..5000",
                about = "Endpoints in a window of a project; those with the fewest requests count as (other).")
        int endpointsMax,

        @Setting(value = "2", range = "1..36500", about = "Days for which the windows of a minute are kept.")
        int minuteDays,

        @Setting(value = "35", range = "1..36500", about = "Days for which the windows of an hour are kept.")
        int hourDays,

        @Setting(value = "400", range = "1..36500", about = "Days for which the windows of a day are kept.")
        int dayDays,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Windows of a minute that a project keeps.")
        long minuteBytes,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Windows of an hour that a project keeps.")
        long hourBytes,

        @Setting(value = "32mb", range = "1mb..64gb", about = "Windows of a day that a project keeps.")
        long dayBytes) {}
