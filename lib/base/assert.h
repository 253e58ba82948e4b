/* Assertions check conditions that only a bug can violate. Never assert on data from disk, the
 * network or clients.
 *
 *   TC_ASSERT   always enabled, including in production
 *   TC_DASSERT  for expensive checks; enabled only in builds with TC_VERIFY (the dev preset)
 *   TC_IMPLIES  logical implication: if `a` is true, `b` must be true
 */
#ifndef TC_BASE_ASSERT_H
#define TC_BASE_ASSERT_H

[[noreturn]] void tc_assert_fail(const char *expr, const char *file, int line, const char *func);

#define TC_ASSERT(expr)                                                                            \
    (__builtin_expect(!!(expr), 1) ? (void)0 : tc_assert_fail(#expr, __FILE__, __LINE__, __func__))
#if defined(TC_VERIFY) && TC_VERIFY
#define TC_DASSERT(expr) TC_ASSERT(expr)
#else
#define TC_DASSERT(expr) ((void)sizeof(!!(expr)))
#endif
#define TC_IMPLIES(a, b) (!(a) || (b))

/* Return the struct that contains `member`, given a pointer to that member. */
#define TC_CONTAINER(ptr, type, member) ((type *)(void *)((char *)(ptr) - offsetof(type, member)))

#endif
