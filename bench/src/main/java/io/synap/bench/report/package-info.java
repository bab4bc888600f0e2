/** Metrics, their medians and targets, and the output formats: console, JSON, Markdown, SVG. */
@NullMarked
package io.synap.bench.report;

import org.jspecify.annotations.NullMarked;
