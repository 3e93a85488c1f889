package io.holdfast.grid;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.ignite.internal.direct.DirectMessageReader;
import org.apache.ignite.internal.processors.cache.CacheObject;
import org.apache.ignite.internal.processors.cache.KeyCacheObject;
import org.apache.ignite.internal.util.GridLongList;
import org.apache.ignite.plugin.extensions.communication.MessageCollectionItemType;
import org.apache.ignite.plugin.extensions.communication.MessageFactory;
import org.jspecify.annotations.Nullable;

/**
 * Reads one fully buffered message. Ignite's own reader allocates any declared length and follows nested messages to any depth.
 * This one throws an {@link IllegalArgumentException} instead.
 */
@SuppressWarnings({
    "unchecked",
    "NullAway",
    "TypeParameterUnusedInFormals"
}) // as Ignite's interface has it
final class BoundedMessageReader extends DirectMessageReader {
    private static final int MOST_DEPTH = 16;
    private static final int MOST_ITEMS = 1 << 16;

    private int depth;
    private int items;

    BoundedMessageReader(MessageFactory factory) {
        super(factory, null);
    }

    private static void require(boolean wish, String otherwise) {
        if (!wish) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** Of what follows; -1 when it is absent. */
    private int length() {
        int length = readInt();
        require(
                isLastRead() && length >= -1 && length <= getBuffer().remaining(),
                "a length is wrong");
        return length;
    }

    private <T> T sized(Supplier<T> read) {
        int start = getBuffer().position();
        var _ = length();
        getBuffer().position(start);
        return read.get();
    }

    @Override
    public byte[] readByteArray() {
        return sized(super::readByteArray);
    }

    @Override
    public short[] readShortArray() {
        return sized(super::readShortArray);
    }

    @Override
    public int[] readIntArray() {
        return sized(super::readIntArray);
    }

    @Override
    public long[] readLongArray() {
        return sized(super::readLongArray);
    }

    @Override
    public float[] readFloatArray() {
        return sized(super::readFloatArray);
    }

    @Override
    public double[] readDoubleArray() {
        return sized(super::readDoubleArray);
    }

    @Override
    public char[] readCharArray() {
        return sized(super::readCharArray);
    }

    @Override
    public boolean[] readBooleanArray() {
        return sized(super::readBooleanArray);
    }

    @Override
    public String readString() {
        return sized(super::readString);
    }

    @Override
    public BitSet readBitSet() {
        return sized(super::readBitSet);
    }

    @Override
    public GridLongList readGridLongList() {
        return sized(super::readGridLongList);
    }

    @Override
    public @Nullable CacheObject readCacheObject() {
        return readKeyCacheObject();
    }

    @Override
    public @Nullable KeyCacheObject readKeyCacheObject() {
        require(readByte() == -1, "this grid has no cache");
        return null;
    }

    @Override
    public void beforeInnerMessageRead() {
        depth++;
        super.beforeInnerMessageRead();
        require(depth <= MOST_DEPTH, "it is too deep");
    }

    @Override
    public void afterInnerMessageRead(boolean finished) {
        depth--;
        super.afterInnerMessageRead(finished);
    }

    // Ignite reads the items of these past its reader, so they are read here.

    @Override
    public <C extends Collection<?>> @Nullable C readCollection(MessageCollectionItemType type) {
        int length = length();
        List<Object> list = new ArrayList<>();
        while (list.size() < length) {
            list.add(item(type));
        }
        return length < 0 ? null : (C) list;
    }

    @Override
    public <S extends Set<?>> @Nullable S readSet(MessageCollectionItemType type) {
        List<?> list = readCollection(type);
        return list == null ? null : (S) new HashSet<>(list);
    }

    @Override
    public <T> T @Nullable [] readObjectArray(MessageCollectionItemType type, Class<T> of) {
        List<?> list = readCollection(type);
        return list == null
                ? null
                : list.toArray((T[]) Array.newInstance(of == null ? Object.class : of, 0));
    }

    @Override
    public <M extends Map<?, ?>> @Nullable M readMap(
            MessageCollectionItemType keys, MessageCollectionItemType values, boolean linked) {
        int length = length();
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < length; i++) {
            map.put(item(keys), item(values));
        }
        return length < 0 ? null : (M) map;
    }

    private @Nullable Object item(MessageCollectionItemType type) {
        items++;
        require(items <= MOST_ITEMS, "it has too many parts");
        Object item =
                switch (type) {
                    case BYTE -> readByte();
                    case SHORT -> readShort();
                    case INT -> readInt();
                    case LONG -> readLong();
                    case FLOAT -> readFloat();
                    case DOUBLE -> readDouble();
                    case CHAR -> readChar();
                    case BOOLEAN -> readBoolean();
                    case BYTE_ARR -> readByteArray();
                    case SHORT_ARR -> readShortArray();
                    case INT_ARR -> readIntArray();
                    case LONG_ARR -> readLongArray();
                    case FLOAT_ARR -> readFloatArray();
                    case DOUBLE_ARR -> readDoubleArray();
                    case CHAR_ARR -> readCharArray();
                    case BOOLEAN_ARR -> readBooleanArray();
                    case STRING -> readString();
                    case BIT_SET -> readBitSet();
                    case UUID -> readUuid();
                    case IGNITE_UUID -> readIgniteUuid();
                    case MSG -> readMessage();
                    case AFFINITY_TOPOLOGY_VERSION -> readAffinityTopologyVersion();
                    case KEY_CACHE_OBJECT -> readKeyCacheObject();
                    case CACHE_OBJECT -> readCacheObject();
                    case GRID_LONG_LIST -> readGridLongList();
                };
        require(isLastRead(), "it is cut short");
        return item;
    }
}
