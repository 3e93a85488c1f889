package io.holdfast.chunk;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;

/** An immutable list of references that is read where it lies, and is not a million objects. */
abstract class ReferenceList extends AbstractList<Reference> implements RandomAccess {
    /** References that determine the whole list, and are known without fetching. */
    List<Reference> roots() {
        return this;
    }
}
