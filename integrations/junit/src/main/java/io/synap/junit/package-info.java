/** The JUnit extension: {@link io.synap.junit.SynapTest} gives a test a fresh server and a client. */
@NullMarked
package io.synap.junit;

import org.jspecify.annotations.NullMarked;
