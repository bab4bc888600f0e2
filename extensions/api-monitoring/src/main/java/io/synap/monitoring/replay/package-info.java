/** Snapshots of requests and their responses: which are kept, their redaction, their replay, and the comparison of responses. */
@NullMarked
package io.synap.monitoring.replay;

import org.jspecify.annotations.NullMarked;
