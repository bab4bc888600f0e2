/** The columnar, compressed form in which log records and API requests are stored. */
@NullMarked
package io.synap.extension.columns;

import org.jspecify.annotations.NullMarked;
