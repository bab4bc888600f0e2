/** Redacts secrets and personal data from text that leaves the server. */
@NullMarked
package io.synap.extension.redaction;

import org.jspecify.annotations.NullMarked;
