/** Networks and rights. */
@NullMarked
package io.synap.server.core.security;

import org.jspecify.annotations.NullMarked;
