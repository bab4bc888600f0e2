/** Log file uploads: type detection, malware scanning, ingestion and progress reporting. */
@NullMarked
package io.synap.logs.ingest.upload;

import org.jspecify.annotations.NullMarked;
