/** Takes secrets and personal data out of text that leaves the server. */
@NullMarked
package io.synap.extension.redaction;

import org.jspecify.annotations.NullMarked;
