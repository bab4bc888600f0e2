/** Uploaded files: their type check, their scan, their lines and their progress. */
@NullMarked
package io.synap.logs.ingest.upload;

import org.jspecify.annotations.NullMarked;
