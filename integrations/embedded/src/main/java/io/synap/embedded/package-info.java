/** Runs a server inside an application, isolated from the application's libraries. */
@NullMarked
package io.synap.embedded;

import org.jspecify.annotations.NullMarked;
