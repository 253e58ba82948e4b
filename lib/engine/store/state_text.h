/* Values of ReplicaInfo.state that other programs act on. They are part of the protocol. */
#ifndef TC_ENGINE_STORE_STATE_TEXT_H
#define TC_ENGINE_STORE_STATE_TEXT_H

#define STORE_DAMAGED_TEXT "damaged: "
/* Follows STORE_DAMAGED_TEXT if the replica has lost its promises, and will never vote again. */
#define STORE_LOST_TEXT "its part of the log is damaged"

/* The replica may not vote. If it is also damaged, STORE_DAMAGED_TEXT precedes these texts. */
#define STORE_FENCED_TEXT      "fenced: "
#define STORE_ROLLED_BACK_TEXT STORE_FENCED_TEXT "rolled back"
#define STORE_DIVERGED_TEXT    STORE_FENCED_TEXT "diverged"

#endif
