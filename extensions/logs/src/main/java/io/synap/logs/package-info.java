/**
 * The log analysis extension. Start at {@link io.synap.logs.LogsExtension}.
 * Each layer depends only on earlier ones: descriptor, parse, store, mining, ingest, query, analysis, assistant, export, admin.
 */
@NullMarked
package io.synap.logs;

import org.jspecify.annotations.NullMarked;
