/** The command that lists the audit log. */
@NullMarked
package io.synap.cli.audit;

import org.jspecify.annotations.NullMarked;
