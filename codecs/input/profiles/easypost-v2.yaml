# The profile easypost, with the time of the carrier's last scan of a delivered or returned
# parcel in place of the time at which EasyPost changed the tracker.
#
# Source: https://docs.easypost.com/docs/trackers. EasyPost assumes UTC for a scan whose
# place it does not know, so such a closing may be off by the offset of that place.
#
# DELIVERED is protected, because an earlier step may be reported after its scan.
# RETURN_TO_SENDER is final, because some carriers report the arrival at the sender as DELIVERED.
name: easypost-v2
extends: easypost
protect: {DELIVERED: 6h}
final: [RETURN_TO_SENDER]
event:
  closed_at:
    DELIVERED: result.tracking_details.-1.datetime
    RETURN_TO_SENDER: result.tracking_details.-1.datetime
