/** The built-in jobs, to which extensions contribute their maintenance work. */
@NullMarked
package io.synap.extension.job;

import org.jspecify.annotations.NullMarked;
