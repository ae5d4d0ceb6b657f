# The profile aftership-v3, in which a parcel that reaches its sender is no success.
#
# Source: the field return_to_sender of AfterShip's tracking object. It stays true once any
# checkpoint had Exception_010 or Exception_011, even if no webhook had that subtag.
#
# The field is the last part, because a status ends at the first part that a webhook lacks.
name: aftership-v4
extends: aftership-v3
aliases:
  "AvailableForPickup:AvailableForPickup_001:true": RETURNING
  "Delivered:Delivered_001:true": RETURNED
  "Delivered:Delivered_002:true": RETURNED
  "Delivered:Delivered_003:true": RETURNED
  "Delivered:Delivered_004:true": RETURNED
  "Delivered:Delivered_005:true": RETURNED
protect: {DELIVERED: 6h}
event:
  status: {join: [msg.tag, msg.subtag, msg.return_to_sender]}
