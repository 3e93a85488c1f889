package io.holdfast.chaos.lifecycle;

import org.jspecify.annotations.Nullable;

/** A backup in the model. For a continuous client, each stored state counts as one. */
final class Backup {

    final Model.Fact made;
    final Data data;
    final Site machine;
    boolean confirmed = true;
    Model.@Nullable Fact hold;
    Model.@Nullable Fact badMark;
    Model.@Nullable Fact goodMark;
    boolean locked;
    boolean imported;

    /** Made with new keys or on another machine, so perhaps not checked for ransomware. */
    boolean unchecked;

    /** Retention has been free to expire it. */
    Model.@Nullable Fact displaced;

    /** It has come back from a lost site, production lacks it, and nobody has released it. */
    boolean late;

    /** An operator has expired it. */
    boolean expired;

    /** Its client's name was given to another client, so only its id finds it. */
    boolean nameless;

    Backup(Model.Fact made, Data data, Site machine) {
        this.made = made;
        this.data = data;
        this.machine = machine;
    }

    @Override
    public String toString() {
        return "the backup of " + data;
    }
}
