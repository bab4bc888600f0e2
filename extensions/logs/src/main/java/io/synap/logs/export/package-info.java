/**
 * Writes analyses and records as files: a report in HTML, and JSON, JSON lines and CSV. Start at
 * {@code ReportExporter}.
 */
@NullMarked
package io.synap.logs.export;

import org.jspecify.annotations.NullMarked;
