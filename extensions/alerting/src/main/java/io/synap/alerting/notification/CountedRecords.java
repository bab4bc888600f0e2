package io.synap.alerting.notification;

import java.util.List;

/**
 * Locates the log records that an alert has counted, together with its labels and the filters of its rule. Immutable.
 *
 * @param fromMs the earliest receipt time
 * @param toMs the exclusive end of the receipt times
 * @param streamLabels the names of the alert's labels that are stream labels, which no filter on records selects
 */
public record CountedRecords(long fromMs, long toMs, List<String> streamLabels) {}
