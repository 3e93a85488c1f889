package io.holdfast.replication.state;

import com.google.common.collect.ForwardingList;
import java.util.Collection;
import java.util.List;
import java.util.RandomAccess;

/** An immutable list in the cluster state, with the values derived from it. States share it until an element changes. */
public final class StateList<E> extends ForwardingList<E> implements RandomAccess {
    private final List<E> elements;
    private final DerivedValueCache derivedValues = new DerivedValueCache();

    StateList(Collection<E> elements) {
        this.elements = List.copyOf(elements);
    }

    /** The cache of values computed from this list. */
    public DerivedValueCache derived() {
        return derivedValues;
    }

    @Override
    protected List<E> delegate() {
        return elements;
    }
}
