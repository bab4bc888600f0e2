/** The service interface of embedding models. Jars of other projects name this package. */
@NullMarked
package io.synap.analysis.meaning;

import org.jspecify.annotations.NullMarked;
