/** Runs the tests of the console, of the clients and of the programs in the manual against the built server. */
@NullMarked
package io.synap.scripts;

import org.jspecify.annotations.NullMarked;
