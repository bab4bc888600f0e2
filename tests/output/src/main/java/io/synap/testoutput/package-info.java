/**
 * Keeps a test run quiet: it prints one line for each test class, and the log of a class that fails. It also has the helpers that the
 * tests of several modules share.
 */
@NullMarked
package io.synap.testoutput;

import org.jspecify.annotations.NullMarked;
