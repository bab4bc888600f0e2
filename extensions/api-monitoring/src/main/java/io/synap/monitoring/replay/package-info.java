/** Request and response snapshots: sampling, redaction, replay and response comparison. */
@NullMarked
package io.synap.monitoring.replay;

import org.jspecify.annotations.NullMarked;
