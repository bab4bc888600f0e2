@NullMarked
package io.synap.server.core.command;

import org.jspecify.annotations.NullMarked;
