//! The names that most libraries share, grouped by their effect on types.

/// Rust types that dereference to their first argument.
pub(super) const POINTERS: &str = "Box Rc Arc Ref RefMut Cow Pin Lazy LazyLock LazyCell ManuallyDrop \
    MutexGuard RwLockReadGuard RwLockWriteGuard";
/// Types that stand for their first argument.
pub(super) const TRANSPARENT: &str = "Partial Readonly Required Omit Pick NonNullable Exclude Extract NoInfer \
    ClassVar Final Annotated NotRequired Mapped";
/// Collections whose items are unknown if they have no type arguments.
pub(super) const COLLECTIONS: &str = "list dict set tuple deque defaultdict List Dict Set Sequence Iterable \
    Iterator Mapping Map WeakMap Array ArrayList Vec VecDeque HashMap BTreeMap HashSet BTreeSet None";
/// Functions that return their first argument.
pub(super) const IDENTITIES: &str = "move forward requireNonNull checkNotNull copy deepcopy append freeze \
    assign take replace clone Clone structuredClone max min ref cref unmodifiableList unmodifiableMap";
/// Functions that return the elements of their last argument in another collection.
pub(super) const COLLECTORS: &str =
    "list set frozenset tuple sorted reversed iter filter chain from copyOf stream Set";
/// Methods that return their receiver, or a value with the same type arguments.
pub(super) const SAME: &str = "clone copy cloned copied as_ref as_mut as_deref as_deref_mut as_slice to_vec \
    to_owned filter rev reverse skip take take_while skip_while step_by peekable chain fuse by_ref \
    inspect sorted sort toSorted slice splice concat subList distinct limit or or_else ok ok_or \
    ok_or_else map_err context with_context upgrade catch finally transpose split_off default";
/// Methods that return a sequence of the receiver's elements.
pub(super) const ITERATORS: &str = "iter iter_mut into_iter drain iterator listIterator stream entrySet \
    entries items begin end rbegin cbegin lower_bound upper_bound collect toList toArray";
/// Methods that return one item, which Rust wraps in an `Option`.
pub(super) const ITEMS: &str = "get get_mut first first_mut last last_mut pop pop_front pop_back popleft shift \
    front back top at peek poll next nth find findLast remove max min max_by min_by max_by_key \
    min_by_key recv try_recv getFirst getLast removeFirst removeLast getOrDefault setdefault \
    computeIfAbsent value result deref";
/// Methods that return the wrapped value.
pub(super) const UNWRAPPERS: &str = "unwrap expect unwrap_or unwrap_or_else unwrap_or_default into_inner \
    or_insert or_insert_with or_default get_or_init get_or_insert_with into_mut orElse orElseGet \
    orElseThrow value_or swap_remove getValue newInstance cast";
/// Methods with a fixed result, after the name of its type.
pub(super) const SCALARS: [(&str, &str); 11] = [
    ("[]", "toCharArray getBytes"),
    ("byte", "byteValue parseByte"),
    ("short", "shortValue parseShort"),
    ("char", "charAt charValue"),
    ("Class", "getClass"),
    ("long", "longValue parseLong currentTimeMillis nanoTime"),
    ("double", "doubleValue parseDouble"),
    ("float", "floatValue parseFloat"),
    (
        "String",
        "toString substring trim format getName getSimpleName getMessage toLowerCase toUpperCase",
    ),
    ("int", "size length len count indexOf hashCode ordinal intValue parseInt compareTo"),
    (
        "boolean",
        "booleanValue equals isEmpty is_empty empty contains containsKey startsWith endsWith hasNext",
    ),
];
