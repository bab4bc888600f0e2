/** Commands about the server itself, and the list of its clients. */
@NullMarked
package io.synap.server.control.admin;

import org.jspecify.annotations.NullMarked;
