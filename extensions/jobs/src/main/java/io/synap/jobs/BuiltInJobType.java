package io.synap.jobs;

/** The job types that every server has, each with a schedule of the same name. */
enum BuiltInJobType {
    PROCESS_RAW_METRICS("*/15 * * * *", "Folds the waiting records of requests into windows."),
    CLEANUP_LOGS("@daily", "Removes the history of jobs after 30 days, and if told to what was softly deleted."),
    HEALTH_CHECK("@hourly", "Fails if lines wait for long, a source fails or the search index cannot write.");

    private final String cron;
    private final String description;

    BuiltInJobType(String cron, String description) {
        this.cron = cron;
        this.description = description;
    }

    String cron() {
        return cron;
    }

    JobType type() {
        return JobType.of(name(), JobType.BUILT_IN, description, "", 0);
    }
}
