/** How log analysis declares its commands and routes to the server, which checks the rights of the caller. */
@NullMarked
package io.synap.extension.command;

import org.jspecify.annotations.NullMarked;
