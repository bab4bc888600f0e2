/** The command catalogue and access control, shared by all transports. */
@NullMarked
package io.synap.server.core.command;

import org.jspecify.annotations.NullMarked;
